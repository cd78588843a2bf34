import { estimateRemainingTime, type JobTasksQuery, type JobTasksView, mergeThroughput } from '@askee/client'

type Campaign = JobTasksView['campaigns'][number]

export const FIRST_TASKS: JobTasksQuery = { limit: 10 }

export function isRunning({ campaigns }: JobTasksView): boolean {
  return campaigns.some(({ state }) => state === 'running')
}

export function countOpenTasks({ counts }: JobTasksView): number {
  return counts.pending + counts.running + counts.answered
}

/** The campaign that represents a job in the UI: the first running one, or else the last. */
export function selectRepresentativeCampaign({ campaigns }: JobTasksView): Campaign | undefined {
  return campaigns.find(({ state }) => state === 'running') ?? campaigns[campaigns.length - 1]
}

/**
 * Counts the results in each time interval since the first submission. The intervals reach until now, or until the last result
 * if all campaigns have ended.
 */
export function countResultsPerInterval(
  { campaigns }: JobTasksView,
  now: number,
): { bucketMs: number; bars: { at: number; results: number }[] } {
  const start = Math.min(...campaigns.map(({ submitted }) => submitted))
  const covering = campaigns.some(({ state }) => state === 'running') ? [start, now] : [start]
  const throughputs = campaigns.map(({ throughput }) => throughput)
  const { bucketMs, buckets } = mergeThroughput(throughputs, covering)
  const results = new Map(buckets)
  const times = [...covering, ...results.keys()]
  const first = Math.floor(Math.min(...times) / bucketMs)
  const length = buckets.length === 0 ? 0 : Math.floor(Math.max(...times) / bucketMs) - first + 1
  const bars = Array.from({ length }, (_, i) => (first + i) * bucketMs)
  return { bucketMs, bars: bars.map((at) => ({ at, results: results.get(at) ?? 0 })) }
}

/** Estimates the remaining time of all campaigns together. Returns undefined before the first result. */
export function estimateTimeLeft(work: JobTasksView, now: number): number | undefined {
  const open = countOpenTasks(work)
  const start = Math.min(...work.campaigns.map(({ submitted }) => submitted))
  const done = work.counts.accepted + work.counts.failed
  const series = work.campaigns.map(({ throughput }) => throughput)
  return estimateRemainingTime(series, { start, done, open }, now)
}

/**
 * The invitation with which more volunteers can join a campaign: only one with its purpose covers it. An invitation for own
 * computers is never offered, because whoever joins with it decides results alone.
 */
export function findVolunteerInvitation<
  T extends { purpose: string; private?: { own: boolean } | undefined },
>(invitations: readonly T[], purpose: string): T | undefined {
  return invitations.find((one) => one.purpose === purpose && !one.private?.own)
}

/** The sum of a job's answers, if all of them are at hand and each is a whole number. */
export function sumAnswers({ tasks, counts }: Pick<JobTasksView, 'tasks' | 'counts'>): number | undefined {
  const areNumbers = tasks.every(({ answer = '' }) => /^-?\d{1,12}$/.test(answer))
  if (!areNumbers || tasks.length < Math.max(2, counts.all)) return undefined
  const sum = tasks.reduce((total, { answer }) => total + Number(answer), 0)
  return Number.isSafeInteger(sum) ? sum : undefined
}
