import type { updateRoutes } from '@askee/client'
import type { Uses } from '../../http/components.ts'
import type { RouteHandlers } from '../../http/register-routes.ts'

export function createUpdateHandlers({ releases }: Uses<'releases'>): RouteHandlers<typeof updateRoutes> {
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
