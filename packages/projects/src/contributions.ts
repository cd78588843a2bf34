import { BoundedMap, type Clock, type Timestamp } from '@askee/core'
import { z } from 'zod'
import { jobProgressSchema } from './content.ts'
import { addVerdict, listOwnTasks, markComputed, type OwnTask, partsSchema, touchPart } from './own-tasks.ts'
import { MAX_JOBS, type UpdateResponse } from './protocol.ts'
import { ratingSchema, type Vote, voteSchema } from './rating.ts'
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
  /** When this computer first worked for the job. A stored entry may lack it. */
  began: z.number().optional(),
  ended: z.number().nullable(),
})
type HelpedJob = z.output<typeof helpedJobSchema>

const contributionSchema = z.object({
  tasks: z.int(),
  since: z.number(),
  jobs: z.array(helpedJobSchema),
  /** What the project has credited to this personality's earlier computers. */
  inherited: z.object({ tasks: z.int(), taskTime: z.int(), credit: z.string() }).optional(),
  parts: partsSchema.optional(),
  rating: z.union([ratingSchema, z.literal('unsupported')]).optional(),
  lastVote: voteSchema.extend({ at: z.number() }).optional(),
})
type Contribution = z.output<typeof contributionSchema>
export const contributionsSchema = z.array(z.tuple([z.string(), contributionSchema]))

/** What this computer did for each project: its number of tasks, the latest jobs and verdicts, and its rating. */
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

  /** The project's latest jobs, newest first, each with this computer's tasks. */
  listJobs(
    project: string,
    unsettled: readonly OwnTask[],
  ): (Omit<HelpedJob, 'campaign'> & { own: ReturnType<typeof listOwnTasks> })[] {
    const { jobs = [], parts = [] } = this.get(project) ?? {}
    return jobs.map(({ campaign, ...job }) => ({
      ...job,
      own: listOwnTasks(parts, { id: job.id, campaign }, unsettled),
    }))
  }

  /** The campaigns to ask about: one for each job that is not known to have ended. */
  openCampaigns(project: string): string[] {
    return this.get(project)?.jobs.flatMap(({ campaign, ended }) => (ended === null ? campaign : [])) ?? []
  }

  /** Follows the job of a campaign from now on. Returns whether it is new. */
  addJob(project: string, campaign: string, purpose: string): boolean {
    if (findJob(this.get(project), campaign) !== undefined) return false
    const { jobs } = this.#change(project)
    const title = purpose.slice(0, MAX_PURPOSE_LENGTH).toWellFormed()
    const began = this.#clock.now()
    jobs.unshift({
      id: campaign,
      campaign,
      purpose: title,
      contributed: 0,
      progress: null,
      began,
      ended: null,
    })
    jobs.splice(MAX_JOBS)
    return true
  }

  /** Counts a task once, even if it is computed again because an interruption lost its result. */
  addTask(project: string, campaign: string, task: number, purpose: string): void {
    this.addJob(project, campaign, purpose)
    const contribution = this.#change(project)
    contribution.parts ??= []
    if (!markComputed(touchPart(contribution.parts, campaign), task)) return
    contribution.tasks++
    ;(findJob(contribution, campaign) as HelpedJob).contributed++
  }

  /** Records the verdict in a project's settlement. */
  addVerdict(project: string, vote: Omit<Vote, 'others'>): void {
    const contribution = this.#change(project)
    contribution.parts ??= []
    addVerdict(touchPart(contribution.parts, vote.campaign), vote)
    const last = contribution.lastVote
    // A vote that the project has explained stays until its next report, so that a display does not flicker.
    const isKept = last?.campaign === vote.campaign && last.others !== null && vote.verdict === 'accepted'
    contribution.lastVote = { ...(isKept ? last : { ...vote, others: null }), at: this.#clock.now() }
  }

  setInherited(project: string, inherited: Contribution['inherited']): void {
    this.#change(project).inherited = inherited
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
      const report = reports[campaigns.indexOf(before.campaign)]
      const job = withReport(before, report, this.#clock.now())
      if (report) {
        contribution.parts ??= []
        const { parts } = contribution
        const part = parts.find(({ campaign }) => campaign === job.campaign)
        // Only the newest job may displace the verdicts of another campaign.
        const target = part ?? (merged.size === 0 ? touchPart(parts, job.campaign) : {})
        Object.assign(target, { job: job.id, offset: report.offset ?? 0 })
      }
      const newer = merged.get(job.id)
      if (newer === undefined) merged.set(job.id, job)
      else
        merged.set(job.id, { ...newer, contributed: newer.contributed + job.contributed, began: job.began })
    }
    contribution.jobs = [...merged.values()].filter(
      ({ contributed, ended }) => contributed > 0 || ended === null,
    )
    this.#isDirty = true
  }

  /** Records what a project reports about this computer. A vote counts only if its settlement has arrived. */
  recordReport(project: string, report: UpdateResponse['volunteer']): void {
    const contribution = this.get(project)
    if (contribution === undefined) return
    const { rating, lastVote, parts } = contribution
    const before = JSON.stringify([rating, lastVote])
    if (report === undefined) contribution.rating = 'unsupported'
    else if (report?.rating) contribution.rating = report.rating
    else if (report === null || rating === 'unsupported') delete contribution.rating
    const vote = report?.lastVote
    const part = parts?.find(({ campaign }) => campaign === lastVote?.campaign)
    if (vote && lastVote?.campaign === vote.campaign && part?.[vote.verdict].includes(vote.task))
      contribution.lastVote = { ...vote, at: lastVote.at }
    this.#isDirty ||= JSON.stringify([contribution.rating, contribution.lastVote]) !== before
  }

  save(): void {
    if (this.#isDirty) this.#stored.write([...this.#projects])
    this.#isDirty = false
  }

  /** Returns the project's record for a change, which also delays its eviction. */
  #change(project: string): Contribution {
    const contribution = this.get(project) ?? { tasks: 0, since: this.#clock.now(), jobs: [] }
    this.#projects.set(project, contribution)
    this.#isDirty = true
    return contribution
  }
}

function findJob(contribution: Contribution | undefined, campaign: string): HelpedJob | undefined {
  const id = contribution?.parts?.find((part) => part.campaign === campaign)?.job
  return contribution?.jobs.find((job) => job.campaign === campaign || job.id === id)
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
