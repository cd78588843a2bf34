import { readFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { basename, join } from 'node:path'
import type { Readable } from 'node:stream'
import {
  type JobFileRole,
  type JobSettings,
  type JobSummaryView,
  type JobTrialRunView,
  type JobView,
  jobSettingsSchema,
} from '@askee/client'
import type { Requester } from '@askee/compute'
import { AskeeError, type CampaignId, errorText, type Logger, utf8 } from '@askee/core'
import { writeDurably } from '@askee/store'
import { z } from 'zod'
import { type AskeeRunOutcome, type AskeeRunRequest, spawnAskeeRun } from './command.ts'
import { JobFolder } from './folder.ts'
import { RunRecordReader } from './run-record.ts'

/** The file that stores a job's state. It is written when the job first starts, so a draft has none. */
export const JOB_STATE_FILE = 'job.json'
const MAX_TRIAL_FILES = 20

const storedSchema = z.object({
  created: z.number(),
  state: z.enum(['draft', 'running', 'ended']),
  program: z.string().nullable(),
  settings: jobSettingsSchema.nullable(),
  log: z.string(),
})
type Stored = z.output<typeof storedSchema>

export interface JobComponents {
  /** The executable and leading arguments that start `askee run`. */
  readonly runner: readonly string[]
  /** The agent's control socket. */
  readonly socket: string
  readonly requester: Pick<Requester, 'list' | 'cancel'>
  readonly logger: Logger
}

/** A job that was created in the dashboard: a program, its files, and the `askee run` process that runs them. */
export class DashboardJob {
  readonly folder: JobFolder
  readonly #components: JobComponents
  readonly #record: RunRecordReader
  #stored: Stored
  #command: { readonly abort: AbortController; readonly ended: Promise<unknown> } | undefined

  private constructor(components: JobComponents, path: string, stored: Stored) {
    this.#components = components
    this.#stored = stored
    this.folder = new JobFolder(path)
    this.#record = new RunRecordReader(join(path, 'results'))
  }

  static draft(components: JobComponents, path: string, created: number): DashboardJob {
    const stored: Stored = { created, state: 'draft', program: null, settings: null, log: '' }
    return new DashboardJob(components, path, stored)
  }

  /** Loads a job that was started earlier, and resumes the job if it was still running. Throws if its state file is damaged. */
  static load(components: JobComponents, path: string): DashboardJob {
    const stored = storedSchema.parse(JSON.parse(readFileSync(join(path, JOB_STATE_FILE), 'utf8')))
    const job = new DashboardJob(components, path, stored)
    // Ctrl-C and a shutdown signal the command too, so a job may have ended just before the agent.
    if (stored.settings !== null && (stored.state === 'running' || job.#runningCampaigns().length > 0)) {
      job.#save({ state: 'running', log: '' })
      job.#collect(stored.settings)
    }
    return job
  }

  summary(): JobSummaryView {
    const { log: _, ...stored } = this.#stored
    return { id: basename(this.folder.path), ...stored, ...this.#record.summary() }
  }

  view(): JobView {
    return { ...this.summary(), names: this.#record.names(), log: this.#stored.log }
  }

  async addFile(role: JobFileRole, path: string, content: Readable): Promise<void> {
    await this.#prepareChange()
    await this.folder.add(role, path, content)
  }

  async clear(role: JobFileRole): Promise<void> {
    await this.#prepareChange()
    await this.folder.clear(role)
  }

  /** Runs the job's program on its first input locally, as a test. */
  async try(args: readonly string[], signal: AbortSignal): Promise<JobTrialRunView> {
    await this.#assertIdle()
    await this.folder.clear('trial')
    const outcome = await this.#run({ outputDir: 'trial', options: ['--local'], args }, signal)
    const files = (await this.folder.list('trial')).flatMap((path) => /\.files\/(.+)/s.exec(path)?.[1] ?? [])
    return { ...outcome, files: files.slice(0, MAX_TRIAL_FILES) }
  }

  /** Starts the job without waiting for it. If `askee run` fails, the job ends and its log has the reason. */
  async start(settings: JobSettings): Promise<void> {
    const [program] = await this.folder.list('program')
    if (program === undefined) throw new AskeeError('job/no-program', 'the job has no program')
    await this.#assertIdle()
    this.#save({ state: 'running', program, settings, log: '' })
    this.#collect(settings)
  }

  /** Stops `askee run` but leaves the campaigns running, so that {@link DashboardJob.load} can resume the job. */
  async suspend(): Promise<void> {
    this.#command?.abort.abort()
    await this.#command?.ended
  }

  async stop(): Promise<void> {
    await this.suspend()
    if (this.#stored.state === 'running') this.#save({ state: 'ended' })
    await this.#cancelCampaigns()
  }

  async delete(): Promise<void> {
    await this.suspend()
    await this.#cancelCampaigns()
    await rm(this.folder.path, { recursive: true, force: true })
  }

  #runningCampaigns(): CampaignId[] {
    const { campaigns } = this.#record.summary()
    const all = this.#components.requester.list()
    return all.filter(({ id, state }) => state === 'running' && campaigns.includes(id)).map(({ id }) => id)
  }

  async #cancelCampaigns(): Promise<void> {
    for (const id of this.#runningCampaigns())
      await this.#components.requester.cancel(id, 'ended in the window')
  }

  #collect({ args, purpose, kind, f }: JobSettings): void {
    const { socket, logger } = this.#components
    const options = [`--control=${socket}`, `--purpose=${purpose}`, `--kind=${kind}`, `--f=${f}`]
    const running = this.#run({ outputDir: 'results', options, args })
    const signal = this.#command?.abort.signal
    running
      .catch((error: unknown) => ({ log: errorText(error) }))
      .then(({ log }) => signal?.aborted || this.#save({ state: 'ended', log }))
      .catch((error: unknown) => {
        this.#stored = { ...this.#stored, state: 'ended', log: errorText(error) }
        logger.warn({ error: errorText(error) }, 'the end of a job could not be saved')
      })
  }

  async #run(
    request: Pick<AskeeRunRequest, 'outputDir' | 'options' | 'args'>,
    signal?: AbortSignal,
  ): Promise<AskeeRunOutcome> {
    if (this.#command !== undefined) throw busyError()
    const abort = new AbortController()
    signal?.throwIfAborted()
    signal?.addEventListener('abort', () => abort.abort(), { once: true })
    const run = { ...request, runner: this.#components.runner, folder: this.folder, signal: abort.signal }
    const outcome = spawnAskeeRun(run).finally(() => {
      this.#command = undefined
    })
    this.#command = { abort, ended: outcome.catch(() => undefined) }
    return outcome
  }

  /** @throws AskeeError `job/busy` */
  async #assertIdle(): Promise<void> {
    // A cancelled trial needs a moment to exit.
    if (this.#command?.abort.signal.aborted === true) await this.#command.ended
    if (this.#command !== undefined) throw busyError()
  }

  /** @throws AskeeError `job/busy`, `job/sent` */
  async #prepareChange(): Promise<void> {
    await this.#assertIdle()
    if (this.#record.summary().campaigns.length > 0)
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
