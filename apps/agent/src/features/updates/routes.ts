import type { updateRoutes } from '@askee/client'
import type { RouteHandlers } from '../../http/register-routes.ts'
import type { UpdateService } from './service.ts'

export interface UpdateRouteComponents {
  readonly releases: UpdateService
}

export function createUpdateHandlers({
  releases,
}: UpdateRouteComponents): RouteHandlers<typeof updateRoutes> {
  return {
    updates: () => releases.view(),
    lookForUpdates: ({ body }) => {
      releases.set(body.look)
      return releases.view()
    },
    installUpdate: () => {
      releases.install()
      return releases.view()
    },
  }
}
