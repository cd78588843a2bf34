import { findRejection } from '@askee/client'
import { errorCode } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import type { PreparedTask } from '@askee/wasi'
import { type AcceptedResult, collectCampaignResults, type OutputChunks } from '../campaign/collect.ts'
import { type Emit, warning } from '../events.ts'
import type { JobHost } from '../host.ts'
import type { RunOptions } from '../options.ts'
import type { PlannedTask } from '../planning/tasks.ts'
import { OMITTED_PACKAGE_EXIT_CODE } from '../python/archive.ts'
import { describeRevision, discardResult } from './doubt.ts'
import { receiveOutcome } from './large-output.ts'
import {
  describeFailure,
  ignoreAcceptedExitCode,
  readStoredOutput,
  type TaskOutcome,
  writeOutcome,
} from './outputs.ts'
import type { RunRecord, RunRecordEntry } from './record.ts'
import { rejectionOf, rejectOutcome, setRejection } from './rejection.ts'
import { describeWritten } from './verify.ts'

interface CollectorPlan {
  readonly task: Pick<PreparedTask, 'kind'>
  readonly options: Pick<RunOptions, 'outputDir' | 'okExit'>
  /** Called after a result has been stored or withdrawn. */
  readonly onResult?: (name: string) => void
  /** Only the run that has sent the tasks can judge their results. Without it, the agent's rejections apply. */
  readonly judge?: {
    /** Returns why a successful result must not be used, if there is a reason. */
    examine(name: string, output: TaskOutcome['output']): string | undefined
    store(campaign: string, changes: RejectionChange[]): Promise<void>
  }
}

export interface RejectionChange {
  readonly task: number
  readonly reason: string | null
}

/** Writes each accepted result of a run's campaigns to the output folder, exactly once. */
export class ResultCollector {
  readonly #plan: CollectorPlan
  readonly #record: RunRecord
  readonly #emit: Emit
  /** The version of each result that was last announced. */
  readonly #announced = new Map<string, string>()
  /** The outcome of each task by result name. It is filled only if there is no output folder. */
  readonly endings = new Map<string, TaskOutcome>()
  /** The output of the first task that failed, other than for lack of a Python package. */
  firstFailure: TaskOutcome['output'] | undefined

  constructor(plan: CollectorPlan, record: RunRecord, emit: Emit) {
    this.#plan = plan
    this.#record = record
    this.#emit = emit
  }

  /** Collects a campaign's results until it has ended. `names` has the results to collect, by task index. */
  async follow(
    client: Pick<JobHost, 'results' | 'output'>,
    campaign: string,
    names: ReadonlyMap<number, string>,
  ): Promise<void> {
    /** A task's result name and record entry; undefined if the result is not needed or already written. */
    const entryFor = (index: number, correction?: string): readonly [string, RunRecordEntry] | undefined => {
      const name = names.get(index) ?? ''
      const entry = this.#record.entries.get(name)
      if (entry?.campaign !== campaign) return undefined
      const isDue =
        entry.failure === undefined || (correction !== undefined && correction !== entry.corrected)
      return isDue ? [name, entry] : undefined
    }
    const { judge, options } = this.#plan
    const changes: RejectionChange[] = []
    let storing = Promise.resolve()
    /** Makes the folder and the agent agree on whether a written result is rejected. */
    const shareRejection = ({ index, rejections }: AcceptedResult): void => {
      const name = names.get(index) ?? ''
      const entry = this.#record.entries.get(name)
      const [own, stored] = [rejectionOf(entry), findRejection(rejections)]
      if (entry?.campaign !== campaign || entry.failure === undefined || own === stored) return
      if (judge === undefined) setRejection(this.#record, options.outputDir ?? '', name, stored)
      // The changes that arrive during one request go together in the next.
      else if (changes.push({ task: index, reason: own ?? null }) === 1) {
        storing = storing.then(() => judge.store(campaign, changes.splice(0)))
        storing.catch(() => undefined)
      }
    }
    const take = async (result: AcceptedResult, pieces: OutputChunks): Promise<void> => {
      if (entryFor(result.index, result.corrected && result.digest) === undefined) return
      const ending = await this.#decode(result, pieces)
      if (ending === undefined) {
        const name = names.get(result.index) ?? ''
        if (result.corrected) withdraw(result.index)
        return this.#emit(
          warning(
            'damaged-data',
            `${escapeTerminalText(name)}: its result was damaged on the agent's disk, and must be computed again`,
          ),
        )
      }
      try {
        save(result, ending)
      } finally {
        if (typeof ending !== 'string') ending.staged?.close()
      }
    }
    let hasWarned = false
    const refuse = (): void => {
      const text = `the verification of job ${campaign.slice(0, 12)} was lowered elsewhere. Results below the one that it was sent with are not saved`
      if (!hasWarned) this.#emit(warning('lowered-verification', text))
      hasWarned = true
    }
    const save = (result: AcceptedResult, ending: TaskOutcome | string): void => {
      const { index, cpuTimeMs, tolerates, own } = result
      const corrected = result.corrected && result.digest
      // Another command may have given the name to another task meanwhile.
      this.#record.refresh()
      const [name, entry] = entryFor(index, corrected) ?? []
      if (name === undefined || entry === undefined) return
      if (isUnderverified(result, entry)) {
        if (corrected) withdraw(index)
        refuse()
        return
      }
      this.#discard(name)
      if (corrected && corrected !== entry.corrected) this.#emit(describeRevision('corrected', name))
      const verdict = typeof ending === 'string' ? { failure: ending } : this.#judge(name, ending, result)
      const written = typeof ending === 'string' ? undefined : describeWritten(ending)
      this.#record.save([
        [
          name,
          { ...entry, beforeRejection: undefined, ...verdict, cpuTimeMs, corrected, tolerates, own, written },
        ],
      ])
      this.#plan.onResult?.(name)
    }
    const withdraw = (index: number): void => {
      const [name, entry] = entryFor(index, '') ?? []
      if (name === undefined || entry === undefined) return
      this.#discard(name)
      this.#emit(describeRevision('withdrew', name))
      this.#plan.onResult?.(name)
    }
    // A lie can put thousands of results in doubt. Most are right, so only the progress line counts them.
    const reopen = (index: number): void => {
      const [name] = entryFor(index, '') ?? []
      if (name === undefined) return
      this.#discard(name)
      this.#plan.onResult?.(name)
    }
    const takeAndShare: typeof take = (result, pieces) =>
      take(result, pieces).then(() => shareRejection(result))
    await collectCampaignResults(client, campaign, takeAndShare, { withdraw, reopen })
    await storing
  }

  /** Emits a task's result, or its lack of one, unless that is known. */
  announce({ job, name }: PlannedTask, entry: Pick<RunRecordEntry, 'failure' | 'corrected'> = {}): void {
    const { outputDir, okExit } = this.#plan.options
    const version = JSON.stringify({ failure: entry.failure, corrected: entry.corrected })
    if (this.#announced.get(name) === version) return
    this.#announced.set(name, version)
    const nothing = { stdout: new Uint8Array(), stderr: new Uint8Array(), files: [] }
    const read = () =>
      outputDir === undefined
        ? (this.endings.get(name)?.output ?? nothing)
        : readStoredOutput(outputDir, name)
    this.#emit({
      type: 'result',
      index: job.number - 1,
      name,
      failure: ignoreAcceptedExitCode(entry.failure, okExit),
      read,
    })
  }

  #discard(name: string): void {
    discardResult(this.#record, this.#plan.options.outputDir, name)
    this.endings.delete(name)
  }

  /** Decodes a task's output. Returns an error message if the output is malformed, and undefined if the agent has lost it. */
  async #decode(result: AcceptedResult, pieces: OutputChunks): Promise<TaskOutcome | string | undefined> {
    try {
      return await receiveOutcome(this.#plan.task.kind, result.trap, pieces, this.#plan.options.outputDir)
    } catch (error) {
      // With f = 0 a single volunteer can send anything, which must not abort the collection of other results.
      if (errorCode(error) === 'wasi/output') return (error as Error).message
      if (errorCode(error) === 'control/not-found') return undefined
      throw error
    }
  }

  /** Stores a task's outcome, as a failure if it is rejected. */
  #judge(
    name: string,
    ending: TaskOutcome,
    { rejections }: AcceptedResult,
  ): Pick<RunRecordEntry, 'failure' | 'beforeRejection'> {
    const { judge, options } = this.#plan
    const own = describeFailure(ending)
    const isSuccess = ignoreAcceptedExitCode(own, options.okExit) === null
    const reason = isSuccess && (judge ? judge.examine(name, ending.output) : findRejection(rejections))
    if (!reason) return { failure: this.#store(name, ending) }
    const rejected = rejectOutcome(ending, reason, options.outputDir !== undefined)
    return { failure: this.#store(name, rejected), beforeRejection: own }
  }

  /** Stores a task's outcome. Returns why the task failed, or null if it succeeded. */
  #store(name: string, ending: TaskOutcome): string | null {
    const { outputDir, okExit } = this.#plan.options
    const hasFailed = ignoreAcceptedExitCode(describeFailure(ending), okExit) !== null
    if (hasFailed && ending.output.exitCode !== OMITTED_PACKAGE_EXIT_CODE) this.firstFailure ??= ending.output
    if (outputDir !== undefined) return writeOutcome(outputDir, name, ending, okExit)
    this.endings.set(name, ending)
    return describeFailure(ending)
  }
}

/** Whether a result falls short of its entry, because the campaign was lowered through the API or a copy of the folder. */
function isUnderverified(
  { lowered, tolerates = 0 }: AcceptedResult,
  { verification }: RunRecordEntry,
): boolean {
  if (lowered === undefined || verification === undefined) return false
  if (verification.engines === 'diverse' && lowered.engines !== 'diverse') return true
  return Math.max(lowered.f, tolerates) < verification.f
}
