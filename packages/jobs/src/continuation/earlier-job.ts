/** Finds the jobs that have some calls of a run, and decides whether the run may continue one. */
import { type CampaignSummaryView, groupJobs, type JobLabelsView } from '@askee/client'
import { systemTimers } from '@askee/core'
import type { JobHost } from '../host.ts'
import { type Description, Part, positionOf, type Slot } from './part.ts'

/** A task is found by its first calls. They suffice, because another job uses only whole tasks. */
const INDEXED_CALLS_PER_TASK = 16
/** How many keys are looked up before the agent's other work gets a turn. */
const KEYS_PER_TURN = 2000
/** Only the jobs with the most matches are read, since all jobs of a loop may share a call. `continuation.py` knows it. */
const MAX_JOBS = 8

/** The requester's index of calls. */
export interface CallIndex {
  find(keys: readonly string[]): Match[]
  describe(campaign: string): string | undefined
  lastSequence(): number
}

interface Match {
  readonly campaign: string
  readonly run: string
  readonly sequence: number
  readonly count: number
}

export interface Journal {
  readonly host: JobHost
  readonly index: CallIndex
}

export interface EarlierJob {
  readonly id: string
  /** Its first campaign, whose labels describe the whole job. */
  readonly first: string
  readonly labels: JobLabelsView
  /** Oldest first. */
  readonly parts: readonly Part[]
}

/** The calls that a run has had so far. */
export interface RunCalls {
  /** The position of each call, by its key. */
  readonly positions: ReadonlyMap<string, number>
  /** Whether no call will follow, as in a `map`. */
  readonly isComplete: boolean
}

/** Returns the keys under which a campaign is stored in the index. */
export function listIndexKeys(work: string, tasks: Description['tasks']): string[] {
  const keys = tasks.flatMap((task) => task.keys.slice(0, INDEXED_CALLS_PER_TASK))
  return keys.filter((key) => key !== '').map((key) => work + key)
}

/** Finds the campaigns in which other processes have sent some of these calls. */
export async function findMatches(
  index: CallIndex,
  work: string,
  run: string,
  keys: readonly string[],
): Promise<Match[]> {
  const matches: Match[] = []
  for (let from = 0; from < keys.length; from += KEYS_PER_TURN) {
    if (from > 0) await systemTimers.sleep(0)
    matches.push(...index.find(keys.slice(from, from + KEYS_PER_TURN).map((key) => work + key)))
  }
  return matches.filter((match) => !isSameProcess(match.run, run))
}

/** A run's id is the id of its process, a slash, and a number. */
export function isSameProcess(run: string | undefined, other: string): boolean {
  return run?.split('/')[0] === other.split('/')[0]
}

/**
 * Reads the jobs with the most matches, the newest first among equals, and the run's own job.
 * @param isWhole whether to read all of their campaigns, instead of only those with a match
 */
export async function loadJobs(
  journal: Journal,
  matches: readonly Match[],
  own: string | undefined,
  isWhole: boolean,
): Promise<EarlierJob[]> {
  const byCampaign = Map.groupBy(matches, ({ campaign }) => campaign)
  const ids = [...byCampaign.keys(), ...(own === undefined ? [] : [own])]
  const countMatches = (campaigns: readonly CampaignSummaryView[]): number =>
    campaigns.flatMap(({ id }) => byCampaign.get(id) ?? []).reduce((sum, { count }) => sum + count, 0)
  const ranked = groupJobs(await journal.host.campaigns(ids))
    .map(({ id, campaigns }) => ({ id, campaigns, count: countMatches(campaigns) }))
    .sort((a, b) => b.count - a.count)
    .filter(({ id }, rank) => rank < MAX_JOBS || id === own)
  const jobs: EarlierJob[] = []
  for (const { id, campaigns } of ranked) {
    const wanted = campaigns.filter((campaign) => isWhole || byCampaign.has(campaign.id))
    const { id: first, job: labels = {} } = campaigns[0] as CampaignSummaryView
    jobs.push({ id, first, labels, parts: await loadParts(journal, wanted) })
  }
  return jobs
}

export async function loadParts(
  { host, index }: Journal,
  campaigns: readonly CampaignSummaryView[],
): Promise<Part[]> {
  const parts: Part[] = []
  for (const campaign of campaigns) {
    const description = index.describe(campaign.id)
    if (description !== undefined) parts.push(await Part.load(host, campaign, JSON.parse(description)))
  }
  return parts
}

/** Lists the calls that have a position in a job. */
export function listUsedSlots({ parts }: Pick<EarlierJob, 'parts'>): Slot[] {
  return parts.flatMap((part) => part.slots()).filter((slot) => positionOf(slot) !== null)
}

/**
 * Orders jobs by the number of the run's calls that they have. Among equals, a complete run prefers the shortest
 * job. Any other prefers the longest, whose further calls it may yet repeat.
 */
export function rankJobs(jobs: readonly EarlierJob[], { positions, isComplete }: RunCalls): EarlierJob[] {
  const counted = jobs.map((job) => {
    const slots = listUsedSlots(job)
    const shared = slots.filter(({ key }) => positions.has(key)).length
    return { job, shared, preference: isComplete ? -slots.length : slots.length }
  })
  return counted.sort((a, b) => b.shared - a.shared || b.preference - a.preference).map(({ job }) => job)
}

/** Lists the calls that a job loses if the run continues it. An incomplete run may yet repeat those at later positions. */
export function listDroppedSlots(job: EarlierJob, { positions, isComplete }: RunCalls): Slot[] {
  const taken = new Set<number | null>(positions.values())
  return listUsedSlots(job).filter(
    (slot) => !positions.has(slot.key) && (isComplete || taken.has(positionOf(slot))),
  )
}

/** Whether the run may continue a job, because that would lose only calls that have failed. */
export async function fits(job: EarlierJob, calls: RunCalls): Promise<boolean> {
  const dropped = listDroppedSlots(job, calls).filter(({ key }) => key !== '')
  for (const [part, slots] of Map.groupBy(dropped, (slot) => slot.part))
    for (const [task, ofTask] of Map.groupBy(slots, (slot) => slot.task)) {
      const offsets = ofTask.map(({ offset }) => offset)
      if (!(await part.haveFailed(task, offsets))) return false
    }
  return true
}

/** Whether a script has received all values of a job, and each depends on the date. */
export function isStale(job: EarlierJob): boolean {
  const slots = listUsedSlots(job)
  return slots.length > 0 && slots.every(({ part }) => part.campaign.job?.receivedDates === 'all')
}

export function seriesOf({ id, labels }: EarlierJob): string {
  return labels.series ?? id
}
