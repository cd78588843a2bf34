/** Holds the results of a run on the mesh back until its sampled tasks agree with their native runs. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import type { CampaignSummaryView } from '@askee/client'
import { errorCode } from '@askee/core'
import type { PreparedTask, ProgramOutput } from '@askee/wasi'
import type { NativeCheck } from '../comparison/check.ts'
import { readCreatedFiles } from '../comparison/native-run.ts'
import { createDifferenceError } from '../comparison/stopped.ts'
import type { JobHost } from '../host.ts'
import type { RunOptions } from '../options.ts'
import type { PlannedTask } from '../planning/tasks.ts'
import { decodeOutcome, ignoreAcceptedExitCode } from '../results/outputs.ts'
import type { RunRecord, RunRecordEntry } from '../results/record.ts'
import { setRejection } from '../results/rejection.ts'
import { ignoreEnded } from './folder-job.ts'

const REJECTION = 'a result of this job differs from the native run'

interface Plan {
  readonly task: Pick<PreparedTask, 'kind'>
  readonly options: RunOptions
  readonly nativeCheck: NativeCheck
}

interface GatedRun {
  readonly tasks: readonly PlannedTask[]
  readonly record: RunRecord
  /** The campaigns of earlier runs, by ID. */
  readonly stored: () => ReadonlyMap<string, CampaignSummaryView>
  entryOf(task: PlannedTask): RunRecordEntry | undefined
  /** Offers a written result to the native check. */
  offer(task: PlannedTask): void
  /** Called after the written results have been rejected. */
  onRejected(): void
}

export class ComparisonGate {
  readonly #client: JobHost
  readonly #plan: Plan
  readonly #run: GatedRun
  /** The campaigns whose label this run has removed. */
  readonly #cleared = new Set<string>()

  constructor(client: JobHost, plan: Plan, run: GatedRun) {
    this.#client = client
    this.#plan = plan
    this.#run = run
  }

  /** Moves the sampled tasks to the front, so that a difference stops the job early. */
  prioritize(unsent: readonly PlannedTask[]): PlannedTask[] {
    const sample = new Set(this.#plan.nativeCheck.selectDecisive(this.#run.tasks))
    return unsent.toSorted((a, b) => Number(sample.has(b)) - Number(sample.has(a)))
  }

  /** Compares the sampled tasks that have a native output, without writing any result. */
  async compareSample(): Promise<void> {
    const { nativeCheck } = this.#plan
    const { tasks, entryOf, offer } = this.#run
    await nativeCheck.settle()
    const sample = nativeCheck.selectDecisive(tasks).filter(({ job }) => nativeCheck.hasNativeOutput(job))
    for (const task of sample) offer(task)
    const unfinished = sample.filter((task) => entryOf(task)?.failure === undefined)
    for (const [campaign, awaited] of Map.groupBy(unfinished, (task) => entryOf(task)?.campaign))
      if (campaign)
        await this.#preview(campaign, new Map(awaited.map((task) => [entryOf(task)?.index, task])))
  }

  async #preview(campaign: string, awaited: Map<number | undefined, PlannedTask>): Promise<void> {
    const { nativeCheck, task: module } = this.#plan
    if (await nativeCheck.settle()) return
    for await (const line of this.#client.results(campaign)) {
      const task = line.type === 'over' ? undefined : awaited.get(line.index)
      if (line.type === 'over' || task === undefined) continue
      awaited.delete(line.index)
      if (line.type === 'accepted' && line.trap === null) {
        const read = async () =>
          line.output === null
            ? buffer(await this.#client.output(campaign, line.digest))
            : Buffer.from(line.output, 'base64')
        try {
          const { output } = await decodeOutcome(module.kind, { output: await read(), trap: null })
          nativeCheck.preview(task.job, task.name, output, line.corrected && line.digest)
        } catch (error) {
          // The collector reports an output that is malformed or lost.
          if (!['wasi/output', 'control/not-found'].includes(errorCode(error) ?? '')) throw error
        }
      }
      if ((await nativeCheck.settle()) || awaited.size === 0) return
    }
  }

  /**
   * Stops the job if a result differs. An earlier run's difference stands, unless it is accepted or this comparison agrees.
   * @throws AskeeError `job/result-differs`
   */
  async enforce(): Promise<void> {
    const { nativeCheck, options } = this.#plan
    const { tasks, record, entryOf, stored } = this.#run
    const found = await nativeCheck.settle()
    const campaigns = [...new Set(tasks.flatMap((task) => entryOf(task)?.campaign || []))]
    const storedOf = (id: string) => (this.#cleared.has(id) ? '' : stored().get(id)?.job?.difference)
    const labelled = campaigns.filter(storedOf)
    const isLifted = options.compare === 'warn' || options.compare === false || nativeCheck.hasAgreed
    const difference = found ?? (isLifted ? undefined : labelled.map(storedOf)[0])
    if (difference === undefined) {
      for (const id of labelled) await this.#client.annotateCampaign(id, { job: { difference: '' } })
      for (const id of labelled) this.#cleared.add(id)
      return
    }
    for (const task of tasks) {
      const isSuccess = ignoreAcceptedExitCode(entryOf(task)?.failure, options.okExit) === null
      if (isSuccess && options.outputDir !== undefined)
        setRejection(record, options.outputDir, task.name, REJECTION)
    }
    this.#run.onRejected()
    for (const { id, state } of await this.#client.campaigns(campaigns)) {
      if (!campaigns.includes(id)) continue
      if (state === 'running') await this.#client.cancelled(id, REJECTION).catch(ignoreEnded)
      await this.#client.annotateCampaign(id, { job: { difference } })
    }
    throw createDifferenceError(difference, options.outputDir !== undefined)
  }
}

/** Reads the parts of a written result that are compared. */
export async function readWritten(outputDir: string, name: string, exitCode: number): Promise<ProgramOutput> {
  const stdout = await readFile(join(outputDir, `${name}.out`))
  const files = await readCreatedFiles(join(outputDir, `${name}.files`))
  return { exitCode, stdout, stderr: new Uint8Array(), files }
}
