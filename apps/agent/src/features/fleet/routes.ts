import type { fleetRoutes } from '@askee/client'
import type { Components } from '../../http/components.ts'
import type { RouteHandlers } from '../../http/register-routes.ts'

export function createFleetHandlers({ membership }: Components): RouteHandlers<typeof fleetRoutes> {
  const view = () => membership.view()
  return {
    fleet: view,
    joinFleet: ({ body }) => membership.join(body.code).then(view),
    syncFleet: () => membership.sync().then(view),
    leaveFleet: () => membership.leave().then(view),
  }
}
