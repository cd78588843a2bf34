import type { fleetRoutes } from '@askee/client'
import type { Uses } from '../../http/components.ts'
import type { RouteHandlers } from '../../http/register-routes.ts'

export function createFleetHandlers({ membership }: Uses<'membership'>): RouteHandlers<typeof fleetRoutes> {
  const view = () => membership.view()
  return {
    fleet: view,
    joinFleet: ({ body }) => membership.join(body.code).then(view),
    syncFleet: () => membership.sync().then(view),
    leaveFleet: () => membership.leave().then(view),
  }
}
