import { existsSync, readFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { basename, join, relative, sep } from 'node:path'
import type { Readable } from 'node:stream'
import { setImmediate } from 'node:timers/promises'
import {
  type JobFileRole,
  type JobSettings,
  type JobSummaryView,
  type JobTrialRunView,
  type JobView,
  jobSettingsSchema,
  type TaskRowsView,
  type Transport,
} from '@askee/client'
import { AskeeError, type CampaignId, errorText, type Logger, utf8 } from '@askee/core'
import type { StoredPart } from '@askee/jobs/archive'
import { RunRecord, type RunRecordEntry } from '@askee/jobs/record'
import type { CampaignSummary, Requester } from '@askee/requester'
import { writeDurably } from '@askee/store'
import { z } from 'zod'
import { type ResultStore, readPart } from '../campaigns/archive.ts'
import { JobFolder } from './folder.ts'
import { type JobRunOutcome, type JobRunRequest, runJob } from './run.ts'

/** The file that stores a job's state. It is written when the job first starts, so a draft has none. */
export const JOB_STATE_FILE = 'job.json'
const MAX_TRIAL_FILES = 20
/** How much of a run record is parsed before the event loop gets a turn. */
const RECORD_CHUNK_BYTES = 256 * 1024

const storedSchema = z.object({
  created: z.number(),
  state: z.enum(['draft', 'running', 'ended']),
  program: z.string().nullable(),
  settings: jobSettingsSchema.nullable(),
  name: z.string().optional(),
  isAborted: z.boolean().optional(),
  log: z.string(),
})
type Stored = z.output<typeof storedSchema>
type RestartOptions = { readonly retryFailed?: boolean }

export interface JobComponents {
  /** Reaches the agent's handlers. */
  readonly transport: Transport
  readonly requester: ResultStore & Pick<Requester, 'cancel' | 'delete'>
  readonly logger: Logger
}

/** A job that was created in the dashboard: a program, its files, and the thread that runs them. */
export class DashboardJob {
  readonly folder: JobFolder
  readonly #components: JobComponents
  readonly #record: RunRecord
  #stored: Stored
  #active: { readonly abort: AbortController; readonly ended: Promise<unknown> } | undefined

  private constructor(components: JobComponents, path: string, stored: Stored) {
    this.#components = components
    this.#stored = stored
    this.folder = new JobFolder(path)
    this.#record = new RunRecord(join(path, 'results'), 'read')
  }

  static draft(components: JobComponents, path: string, created: number): DashboardJob {
    const stored: Stored = { created, state: 'draft', program: null, settings: null, log: '' }
    return new DashboardJob(components, path, stored)
  }

  /** Loads a job that was started earlier, and resumes the job if it was still running. Throws if its state file is damaged. */
  static async load(components: JobComponents, path: string): Promise<DashboardJob> {
    const stored = storedSchema.parse(JSON.parse(readFileSync(join(path, JOB_STATE_FILE), 'utf8')))
    const job = new DashboardJob(components, path, stored)
    // A job that failed, or whose process an earlier version lost to Ctrl-C, may have left campaigns running.
    if (
      stored.settings !== null &&
      (stored.state === 'running' || (await job.#runningCampaigns()).length > 0)
    ) {
      job.#save({ state: 'running', log: '' })
      job.#collect(stored.settings)
    }
    return job
  }

  async summary(): Promise<JobSummaryView> {
    // The state is read first, so that a job that has ended is never reported with outdated counts.
    const { log: _, isAborted: __, ...state } = this.#stored
    const campaigns = [...(await this.#campaigns())]
    const listed = this.#components.requester.list(campaigns).filter(({ id }) => campaigns.includes(id))
    const stored = new Set<string>(listed.map(({ id }) => id))
    const kept = [...this.#record.entries.values()].filter(
      ({ campaign, failure }) => failure !== undefined && !stored.has(campaign),
    )
    const sum = (field: 'outputs' | 'succeeded'): number =>
      listed.reduce((total, { outcomes }) => total + outcomes[field], 0)
    return {
      id: basename(this.folder.path),
      ...state,
      campaigns,
      tasks: this.#record.entries.size,
      collected: sum('outputs') + kept.length,
      failed: sum('outputs') - sum('succeeded') + kept.filter(({ failure }) => failure !== null).length,
    }
  }

  async view(): Promise<JobView> {
    const summary = await this.summary()
    const names: JobView['names'] = {}
    for (const [name, { campaign, index }] of this.#record.entries) {
      if (campaign === '') continue
      names[campaign] ??= {}
      names[campaign][index] = name
    }
    // The campaigns of an earlier version's job can be deleted one by one.
    const stored = new Set<string>(this.#components.requester.list(summary.campaigns).map(({ id }) => id))
    return {
      ...summary,
      campaigns: summary.campaigns.filter((id) => stored.has(id)),
      names,
      hasInputs: existsSync(join(this.folder.path, 'inputs')),
      isAborted: this.#stored.isAborted,
      log: this.#stored.log,
    }
  }

  async addFile(role: JobFileRole, path: string, content: Readable): Promise<void> {
    await this.#prepareChange()
    await this.folder.add(role, path, content)
  }

  /** @throws AskeeError `job/file` */
  async replaceInput(task: string, content: Readable): Promise<void> {
    await this.#campaigns()
    const path = this.#inputOf(this.#record.entries.get(task))
    if (path === null) throw new AskeeError('job/file', `the job has no input for ${task}`)
    await this.folder.write(path, content)
    await this.restart()
  }

  /** The job's results so far. The agent has them before the job's thread has collected them, and after it has been stopped. */
  async parts(): Promise<StoredPart[]> {
    const stored = new Set<string>((await this.#storedCampaigns()).map(({ id }) => id))
    const { entries, campaigns } = this.#record
    const outputDir = join(this.folder.path, 'results')
    const byCampaign = Map.groupBy(entries, ([, { campaign }]) => campaign)
    const ranks = new Map([...entries.keys()].sort().map((name, rank) => [name, rank]))
    // Tasks that are not sent yet have no campaign. Those of a deleted campaign are only in the folder.
    return Array.fromAsync([...campaigns, ''], async (id): Promise<StoredPart> => {
      const own = byCampaign.get(id) ?? []
      const part = stored.has(id)
        ? await readPart(this.#components.requester, id as CampaignId)
        : { campaign: { id }, format: 'program' as const, rows: undefined, outputDir, entries }
      const names = new Map(own.map(([name, { index }], i) => [stored.has(id) ? index : i, name]))
      return { ...part, names, isNamed: true, rows: part.rows ?? this.#describeInputs(names, ranks) }
    })
  }

  /** The rows of tasks for which the agent has none. They come last, in the order of their names. */
  #describeInputs(names: ReadonlyMap<number, string>, ranks: ReadonlyMap<string, number>): TaskRowsView {
    const rows: TaskRowsView['rows'] = []
    for (const [index, name] of names) {
      const path = this.#inputOf(this.#record.entries.get(name))
      const input = path && relative(join(this.folder.path, 'inputs'), path).replaceAll(sep, '/')
      rows[index] = { position: ranks.size + (ranks.get(name) ?? 0), input, cells: [] }
    }
    return { parameters: [], rows }
  }

  async clear(role: JobFileRole): Promise<void> {
    await this.#prepareChange()
    await this.folder.clear(role)
  }

  /** Runs the job's program on its first input locally, as a test. */
  async try(args: readonly string[], signal: AbortSignal): Promise<JobTrialRunView> {
    await this.#assertIdle()
    await this.folder.clear('trial')
    const { isAborted: _, ...outcome } = await this.#run({ args }, signal)
    const files = (await this.folder.list('trial')).flatMap((path) => /\.files\/(.+)/s.exec(path)?.[1] ?? [])
    return { ...outcome, files: files.slice(0, MAX_TRIAL_FILES) }
  }

  /** Starts the job without waiting for it. If the run fails, the job ends and its log has the reason. */
  async start(
    request: JobSettings & { name?: string | undefined },
    options: RestartOptions = {},
  ): Promise<void> {
    const { name = this.#stored.name, ...settings } = request
    const [program] = await this.folder.list('program')
    if (program === undefined) throw new AskeeError('job/no-program', 'the job has no program')
    await this.#assertIdle()
    this.#save({ state: 'running', program, settings, name, isAborted: false, log: '' })
    this.#collect({ ...settings, ...options })
  }

  /** Repeats the job's command, which sends only what has changed. Running tasks continue. @throws AskeeError `job/unsent` */
  async restart(options?: RestartOptions, change?: Pick<JobSettings, 'f'>): Promise<void> {
    const { settings } = this.#stored
    if (settings === null) throw new AskeeError('job/unsent', 'the job has not been started')
    await this.suspend()
    await this.start({ ...settings, ...change }, options)
  }

  /** Stops the run but leaves the campaigns running, so that {@link DashboardJob.load} can resume the job. */
  async suspend(): Promise<void> {
    this.#active?.abort.abort()
    await this.#active?.ended
  }

  async stop(): Promise<void> {
    await this.suspend()
    if (this.#stored.state === 'running') this.#save({ state: 'ended' })
    await this.#cancelCampaigns()
  }

  async delete(): Promise<void> {
    await this.suspend()
    await this.#cancelCampaigns()
    await this.#components.requester.delete(
      (await this.#storedCampaigns()).map(({ id }) => id),
      true,
    )
    await rm(this.folder.path, { recursive: true, force: true })
  }

  /** Reads what the job's thread has added to the run record, and returns the campaigns that the job has submitted. */
  async #campaigns(): Promise<ReadonlySet<string>> {
    while (this.#record.refresh(RECORD_CHUNK_BYTES)) await setImmediate()
    return this.#record.campaigns
  }

  /** The path of a task's input file; null if the job has no inputs. */
  #inputOf(entry: RunRecordEntry | undefined): string | null {
    const path = join(this.folder.path, 'results', entry?.source ?? '')
    return path.startsWith(join(this.folder.path, 'inputs', sep)) ? path : null
  }

  async #storedCampaigns(): Promise<CampaignSummary[]> {
    const campaigns = await this.#campaigns()
    // A run that ended during a submission has recorded only the key.
    const keys = this.#record.idempotencyKeys
    return this.#components.requester
      .list([...campaigns, ...keys])
      .filter(({ id, idempotencyKey = '' }) => campaigns.has(id) || keys.has(idempotencyKey))
  }

  async #runningCampaigns(): Promise<CampaignId[]> {
    // This spares a start the run record of every ended job.
    if (this.#components.requester.list('running').length === 0) return []
    return (await this.#storedCampaigns()).filter(({ state }) => state === 'running').map(({ id }) => id)
  }

  async #cancelCampaigns(): Promise<void> {
    for (const id of await this.#runningCampaigns())
      await this.#components.requester.cancel(id, 'ended in the window')
  }

  #collect({ args, ...settings }: JobSettings & RestartOptions): void {
    const { logger } = this.#components
    const { name } = this.#stored
    const running = this.#run({ args, mesh: { ...settings, ...(name && { name }) } })
    const signal = this.#active?.abort.signal
    running
      .catch((error: unknown) => ({ log: errorText(error), isAborted: true }))
      .then(({ log, isAborted }) => signal?.aborted || this.#save({ state: 'ended', log, isAborted }))
      .catch((error: unknown) => {
        this.#stored = { ...this.#stored, state: 'ended', log: errorText(error) }
        logger.warn({ error: errorText(error) }, 'the end of a job could not be saved')
      })
  }

  async #run(request: JobRunRequest, signal?: AbortSignal): Promise<JobRunOutcome> {
    if (this.#active !== undefined) throw busyError()
    const abort = new AbortController()
    signal?.throwIfAborted()
    signal?.addEventListener('abort', () => abort.abort(), { once: true })
    const outcome = runJob(this.folder, request, this.#components.transport, abort.signal).finally(() => {
      this.#active = undefined
    })
    this.#active = { abort, ended: outcome.catch(() => undefined) }
    return outcome
  }

  /** @throws AskeeError `job/busy` */
  async #assertIdle(): Promise<void> {
    // A cancelled trial needs a moment to exit.
    if (this.#active?.abort.signal.aborted === true) await this.#active.ended
    if (this.#active !== undefined) throw busyError()
  }

  /** @throws AskeeError `job/busy`, `job/sent` */
  async #prepareChange(): Promise<void> {
    await this.#assertIdle()
    if ((await this.#campaigns()).size > 0)
      throw new AskeeError('job/sent', 'the job was sent, so its files cannot change')
  }

  #save(change: Partial<Stored>): void {
    const stored = { ...this.#stored, ...change }
    writeDurably(join(this.folder.path, JOB_STATE_FILE), utf8(JSON.stringify(stored)))
    this.#stored = stored
  }
}

function busyError(): AskeeError {
  return new AskeeError('job/busy', 'the job is running: stop it first')
}
