import { groupJobs } from '@askee/client'
import type { Requester } from '@askee/compute'
import type { Clock } from '@askee/core'
import type { JobProgress } from '@askee/projects/content'

/** However many volunteers ask, the campaigns are listed at most once in this period. */
const CACHE_MS = 1000

type Job = JobProgress & { id: string }

/** Returns a function that finds the job of a campaign. It reveals only numbers: no name, purpose or failure. */
export function createJobFinder(
  clock: Clock,
  requester: Pick<Requester, 'list'>,
): (campaign: string) => Job | null {
  let jobs = new Map<string, Job>()
  let listedAt = Number.NEGATIVE_INFINITY
  return (campaign) => {
    if (clock.monotonic() - listedAt >= CACHE_MS) {
      listedAt = clock.monotonic()
      jobs = new Map(
        groupJobs(requester.list()).flatMap(({ id, campaigns, running, state, tasks, succeeded, failed }) => {
          const outcome = ['cancelled', 'expired', 'unsent'].includes(state) ? 'stopped' : 'finished'
          const job: Job = {
            id,
            tasks,
            done: succeeded + failed,
            state: running.length > 0 ? 'running' : outcome,
          }
          return campaigns.map((one) => [one.id, job] as const)
        }),
      )
    }
    return jobs.get(campaign) ?? null
  }
}
