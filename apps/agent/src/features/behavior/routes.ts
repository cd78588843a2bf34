import type { BehaviorView, behaviorRoutes } from '@askee/client'
import type { Components } from '../../http/components.ts'
import type { RouteHandlers } from '../../http/register-routes.ts'

export function createBehaviorHandlers({
  markers,
  trust,
}: Pick<Components, 'markers' | 'trust'>): RouteHandlers<typeof behaviorRoutes> {
  const behavior = (): BehaviorView[] =>
    (markers?.partners() ?? []).map(({ odd, ...partner }) => ({
      ...partner,
      odd: odd && { since: odd.since },
    }))
  return {
    behavior,
    acceptBehavior: ({ params }) => {
      if (markers !== null) trust.acquit(markers.accept(params.node))
      return behavior()
    },
  }
}
