import type { progressRoutes } from '@askee/client'
import type { Requester, Worker } from '@askee/compute'
import type { Handlers } from '../../http/register-routes.ts'
import { ProgramErrors } from './program-errors.ts'
import type { ThroughputLog } from './throughput.ts'

export interface ProgressRouteParts {
  readonly requester: Requester
  readonly worker: Worker
  readonly throughput: ThroughputLog
}

export function progressHandlers({
  requester,
  worker,
  throughput,
}: ProgressRouteParts): Handlers<typeof progressRoutes> {
  const errors = new ProgramErrors(requester)
  return {
    campaignProgress: async ({ params }) => {
      const id = requester.find(params.id)
      return { ...(await errors.of(id)), throughput: throughput.of(id) }
    },
    runningProgress: () => worker.progress(),
  }
}
