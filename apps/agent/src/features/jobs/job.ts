import { existsSync, readFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { basename, join, sep } from 'node:path'
import type { Readable } from 'node:stream'
import { setImmediate } from 'node:timers/promises'
import {
  type JobFileRole,
  type JobSettings,
  type JobSummaryView,
  type JobTrialRunView,
  type JobView,
  jobSettingsSchema,
  type Transport,
} from '@askee/client'
import { AskeeError, type CampaignId, errorText, type Logger, utf8 } from '@askee/core'
import { RunRecord, type RunRecordEntry } from '@askee/jobs/record'
import { formatResultsTable } from '@askee/jobs/table'
import type { CampaignSummary, Requester } from '@askee/requester'
import { writeDurably } from '@askee/store'
import { z } from 'zod'
import { readAnswerFile } from '../progress/answer.ts'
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
  readonly requester: Pick<Requester, 'list' | 'cancel' | 'delete' | 'overview'>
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
    const { log: _, isAborted: __, ...stored } = this.#stored
    const campaigns = [...(await this.#campaigns())]
    const failures = Array.from(this.#record.entries.values(), ({ failure }) => failure)
    return {
      id: basename(this.folder.path),
      ...stored,
      campaigns,
      tasks: failures.length,
      collected: failures.filter((failure) => failure !== undefined).length,
      failed: failures.filter((failure) => typeof failure === 'string').length,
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

  /** The table of `askee run`, with the answers. It is built on request, so that a job that runs or was ended has one too. */
  async table(): Promise<Buffer> {
    const aborted = new Map<string, string>()
    for (const { id } of await this.#storedCampaigns())
      for (const { index, failure, state } of (await this.#components.requester.overview(id)).tasks)
        if (failure && state === 'undecidable') aborted.set(`${id} ${index}`, failure.message)
    const rows = Array.from(this.#record.entries, ([name, entry]) => ({
      job: { input: { path: this.#inputOf(entry) }, cells: [] },
      name,
      entry,
      abortReason: aborted.get(`${entry.campaign} ${entry.index}`),
    })).sort((a, b) => (a.name < b.name ? -1 : 1))
    const answered = await Array.fromAsync(rows, async (row) => {
      const output = join(this.folder.path, 'results', `${row.name}.out`)
      return { ...row, answer: row.entry.failure === null ? await readAnswerFile(output) : undefined }
    })
    return formatResultsTable([], answered, undefined, join(this.folder.path, 'inputs'))
  }

  async archive(): Promise<Readable> {
    return this.folder.archive(await this.table())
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
    if (this.#record.campaigns.size === 0) return
    // The run has stopped collecting, so it cannot learn which results the cancellation has withdrawn.
    const { withdrawDoubtedResults } = await import('@askee/jobs/doubt')
    const { requester } = this.#components
    const ids = (await this.#storedCampaigns()).map(({ id }) => id)
    const outputDir = join(this.folder.path, 'results')
    const folder = { record: new RunRecord(outputDir), outputDir }
    await withdrawDoubtedResults(
      { overview: (id) => requester.overview(id as CampaignId) },
      ids,
      folder,
      () => {},
    )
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
