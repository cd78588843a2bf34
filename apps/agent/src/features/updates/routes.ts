import type { updateRoutes } from '@askee/client'
import type { Components } from '../../http/components.ts'
import type { RouteHandlers } from '../../http/register-routes.ts'

export function createUpdateHandlers({ releases }: Components): RouteHandlers<typeof updateRoutes> {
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
