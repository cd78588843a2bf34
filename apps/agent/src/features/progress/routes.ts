import type { progressRoutes } from '@askee/client'
import type { Requester, Worker } from '@askee/compute'
import type { RouteHandlers } from '../../http/register-routes.ts'
import { ProgramErrorFinder } from './program-errors.ts'
import type { ThroughputLog } from './throughput.ts'

export interface ProgressRouteComponents {
  readonly requester: Requester
  readonly worker: Worker
  readonly throughput: ThroughputLog
}

export function createProgressHandlers({
  requester,
  worker,
  throughput,
}: ProgressRouteComponents): RouteHandlers<typeof progressRoutes> {
  const errors = new ProgramErrorFinder(requester)
  return {
    campaignProgress: async ({ params }) => {
      const id = requester.find(params.id)
      return { ...(await errors.of(id)), throughput: throughput.of(id) }
    },
    runningProgress: () => worker.progress(),
  }
}
