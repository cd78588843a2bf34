import { groupJobs } from '@askee/client'
import type { Clock } from '@askee/core'
import type { JobProgress } from '@askee/projects/content'
import type { Requester } from '@askee/requester'

/** However many volunteers ask, a job's campaigns are listed at most once in this period. */
const CACHE_MS = 1000
/** Listing reads every task of the running campaigns, so the period grows with them. */
const CACHE_MS_PER_TASK = 0.02

type Job = JobProgress & { id: string; offset: number }

/** Returns a function that finds the job of a campaign. It reveals only numbers: no name, purpose or failure. */
export function createJobFinder(
  clock: Clock,
  requester: Pick<Requester, 'list' | 'find'>,
): (campaign: string) => Job | null {
  const jobs = new Map<string, Job>()
  let listedAt = 0
  let validUntil = Number.NEGATIVE_INFINITY
  return (campaign) => {
    if (clock.monotonic() >= validUntil) {
      jobs.clear()
      validUntil = clock.monotonic() + CACHE_MS
      listedAt = clock.monotonic()
    }
    if (!jobs.has(campaign) && exists(requester, campaign)) {
      const all = requester.list([campaign])
      const open = all.reduce((sum, { state, tasks }) => sum + (state === 'running' ? tasks : 0), 0)
      validUntil = Math.max(validUntil, listedAt + open * CACHE_MS_PER_TASK)
      for (const { id, campaigns, running, state, tasks, succeeded, failed } of groupJobs(all)) {
        const outcome = ['cancelled', 'expired', 'unsent'].includes(state) ? 'stopped' : 'finished'
        const progress: JobProgress = {
          tasks,
          done: succeeded + failed,
          state: running.length > 0 ? 'running' : outcome,
        }
        let offset = 0
        for (const one of campaigns) {
          jobs.set(one.id, { id, ...progress, offset })
          offset += one.outcomes?.tasks ?? one.tasks
        }
      }
    }
    return jobs.get(campaign) ?? null
  }
}

function exists(requester: Pick<Requester, 'find'>, campaign: string): boolean {
  try {
    return requester.find(campaign) === campaign
  } catch {
    return false
  }
}
