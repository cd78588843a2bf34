import { existsSync } from 'node:fs'
import { mkdir, readdir, rm } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import type { JobSummaryView } from '@askee/client'
import { AskeeError, confirmedTime, errorText, type Startable, toHex } from '@askee/core'
import type { FeatureContext } from '../../runtime/context.ts'
import type { DashboardJob, JobComponents } from './job.ts'

/** Drafts (jobs that were never started) of this age are deleted when the next job is created. A restart deletes all drafts. */
const DRAFT_LIFETIME_MS = 24 * 3_600_000

/** Manages the jobs in the data directory. Clients refer to a job only by an ID that this service issued. */
export class JobService implements Startable {
  readonly #context: FeatureContext
  readonly #components: JobComponents
  readonly #root: string
  readonly #jobs = new Map<string, DashboardJob>()

  constructor(context: FeatureContext, requester: JobComponents['requester']) {
    const { paths, logger, directRoutes } = context
    this.#context = context
    this.#components = { transport: directRoutes.transport, requester, logger }
    this.#root = resolve(paths.jobs)
  }

  /** Loads the jobs and resumes those that were running. */
  async start(): Promise<void> {
    if (!existsSync(this.#root)) return
    // Imported on first use, because a volunteer has no jobs.
    const { DashboardJob, JOB_STATE_FILE } = await import('./job.ts')
    for (const id of await readdir(this.#root)) {
      const path = join(this.#root, id)
      if (this.#jobs.has(id) || !/^[0-9a-f]{16}$/.test(id)) continue
      try {
        if (existsSync(join(path, JOB_STATE_FILE)))
          this.#jobs.set(id, await DashboardJob.load(this.#components, path))
        else await rm(path, { recursive: true, force: true })
      } catch (error) {
        this.#context.logger.warn({ path, error: errorText(error) }, 'a job cannot be read')
      }
    }
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#jobs.values()].map((job) => job.suspend()))
  }

  /** @returns the ID of a new draft */
  async create(): Promise<string> {
    const { DashboardJob } = await import('./job.ts')
    const { clock, random } = this.#context
    for (const [id, job] of this.#jobs) {
      const { state, created } = await job.summary()
      if (state === 'draft' && confirmedTime(clock) - created > DRAFT_LIFETIME_MS) await this.delete(id)
    }
    const id = toHex(random.bytes(8))
    const path = join(this.#root, id)
    await mkdir(path, { recursive: true, mode: 0o700 })
    this.#jobs.set(id, DashboardJob.draft(this.#components, path, clock.now()))
    return id
  }

  /** @throws AskeeError `job/unknown` */
  get(id: string): DashboardJob {
    const job = this.#jobs.get(id)
    if (job === undefined) throw new AskeeError('job/unknown', 'there is no such job')
    return job
  }

  /** The jobs that were started, newest first. */
  async list(): Promise<JobSummaryView[]> {
    const summaries = await Promise.all([...this.#jobs.values()].map((job) => job.summary()))
    return summaries.filter(({ state }) => state !== 'draft').sort((a, b) => b.created - a.created)
  }

  /** Deletes the jobs whose campaigns have all been deleted. */
  async deleteWithCampaigns(deleted: ReadonlySet<string>): Promise<void> {
    for (const { id, campaigns } of await this.list())
      if (campaigns.length > 0 && campaigns.every((one) => deleted.has(one))) await this.delete(id)
  }

  async delete(id: string): Promise<void> {
    await this.get(id).delete()
    this.#jobs.delete(id)
  }
}
