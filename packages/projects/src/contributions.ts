import { BoundedMap, type Clock, type Timestamp } from '@askee/core'
import { z } from 'zod'
import { jobProgressSchema } from './content.ts'
import { MAX_JOBS, type UpdateResponse } from './protocol.ts'
import type { Stored } from './storage.ts'

/** With these limits the stored state stays below 4 MiB. The project without work for the longest time is evicted. */
const MAX_PROJECTS = 200
const MAX_PURPOSE_LENGTH = 300

const helpedJobSchema = z.object({
  id: z.string(),
  /** The job's campaign that this computer last worked for. */
  campaign: z.string(),
  purpose: z.string(),
  contributed: z.int(),
  progress: jobProgressSchema.nullable(),
  ended: z.number().nullable(),
})
type HelpedJob = z.output<typeof helpedJobSchema>

const contributionSchema = z.object({
  tasks: z.int(),
  since: z.number(),
  jobs: z.array(helpedJobSchema),
  /** What the project has credited to this personality's earlier computers. */
  inherited: z.object({ tasks: z.int(), taskTime: z.int(), credit: z.string() }).optional(),
})
type Contribution = z.output<typeof contributionSchema>
export const contributionsSchema = z.array(z.tuple([z.string(), contributionSchema]))

/** What this computer did for each project: its number of tasks, and the latest jobs. */
export class Contributions {
  readonly #clock: Clock
  readonly #stored: Stored<z.output<typeof contributionsSchema>>
  readonly #projects = new BoundedMap<string, Contribution>(MAX_PROJECTS)
  #isDirty = false

  constructor(clock: Clock, stored: Stored<z.output<typeof contributionsSchema>>) {
    this.#clock = clock
    this.#stored = stored
    for (const [project, contribution] of stored.read() ?? []) this.#projects.set(project, contribution)
  }

  get(project: string): Contribution | undefined {
    return this.#projects.get(project)
  }

  projects(): string[] {
    return [...this.#projects.keys()]
  }

  /** The campaigns to ask about: one for each job that is not known to have ended. */
  openCampaigns(project: string): string[] {
    return this.get(project)?.jobs.flatMap(({ campaign, ended }) => (ended === null ? campaign : [])) ?? []
  }

  addTask(project: string, campaign: string, purpose: string): void {
    const { tasks = 0, since = this.#clock.now(), jobs = [], ...rest } = this.get(project) ?? {}
    const job = jobs.find((one) => one.campaign === campaign)
    if (job !== undefined) job.contributed++
    else {
      const title = purpose.slice(0, MAX_PURPOSE_LENGTH).toWellFormed()
      jobs.unshift({ id: campaign, campaign, purpose: title, contributed: 1, progress: null, ended: null })
    }
    this.#projects.set(project, { ...rest, tasks: tasks + 1, since, jobs: jobs.slice(0, MAX_JOBS) })
    this.#isDirty = true
  }

  setInherited(project: string, inherited: Contribution['inherited']): void {
    this.#projects.set(project, {
      tasks: 0,
      since: this.#clock.now(),
      jobs: [],
      ...this.get(project),
      inherited,
    })
    this.#isDirty = true
  }

  /** Adds the inherited credit to this computer's own. The inherited time includes pauses, so it is not CPU time. */
  addInherited<Id extends string>(own: {
    readonly worked: ReadonlyMap<Id, number>
    readonly credit: ReadonlyMap<Id, bigint>
  }): { worked: Map<Id, number>; credit: Map<Id, bigint> } {
    const [worked, credit] = [new Map(own.worked), new Map(own.credit)]
    for (const [project, { inherited }] of this.#projects as Iterable<[Id, Contribution]>) {
      if (inherited === undefined) continue
      credit.set(project, (credit.get(project) ?? 0n) + BigInt(inherited.credit))
    }
    return { worked, credit }
  }

  /** Records a project's response about `campaigns`, and merges those that belong to one job. */
  recordProgress(project: string, campaigns: readonly string[], reports: UpdateResponse['jobs']): void {
    const contribution = this.get(project)
    if (contribution === undefined || reports.length === 0) return
    const merged = new Map<string, HelpedJob>()
    for (const before of contribution.jobs) {
      const job = withReport(before, reports[campaigns.indexOf(before.campaign)], this.#clock.now())
      const newer = merged.get(job.id)
      if (newer === undefined) merged.set(job.id, job)
      else newer.contributed += job.contributed
    }
    contribution.jobs = [...merged.values()]
    this.#isDirty = true
  }

  save(): void {
    if (this.#isDirty) this.#stored.write([...this.#projects])
    this.#isDirty = false
  }
}

/** @param report undefined if the job was not asked about, and null if the project has deleted it */
function withReport(
  job: HelpedJob,
  report: UpdateResponse['jobs'][number] | undefined,
  now: Timestamp,
): HelpedJob {
  if (report === undefined) return job
  if (report === null) return { ...job, progress: null, ended: now }
  const { id, state, tasks, done } = report
  const progress = { state, tasks, done: Math.min(done, tasks) }
  return { ...job, id, progress, ended: state === 'running' ? null : now }
}
