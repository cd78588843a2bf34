import type { fleetRoutes } from '@askee/client'
import type { FleetMembership } from '@askee/fleet/membership'
import type { RouteHandlers } from '../../http/register-routes.ts'

export interface FleetRouteComponents {
  readonly membership: FleetMembership
}

export function createFleetHandlers({ membership }: FleetRouteComponents): RouteHandlers<typeof fleetRoutes> {
  return {
    fleet: () => membership.view(),
    joinFleet: async ({ body }) => {
      await membership.join(body.code)
      return membership.view()
    },
    syncFleet: async () => {
      await membership.sync()
      return membership.view()
    },
    leaveFleet: async () => {
      await membership.leave()
      return membership.view()
    },
  }
}
