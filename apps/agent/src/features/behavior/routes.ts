import type { MarkerService } from '@askee/behavior'
import type { BehaviorView, behaviorRoutes } from '@askee/client'
import type { TrustStore } from '@askee/trust'
import type { RouteHandlers } from '../../http/register-routes.ts'

export interface BehaviorRouteComponents {
  /** Null if behavioral markers are disabled. */
  readonly markers: MarkerService | null
  readonly trust: TrustStore
}

export function createBehaviorHandlers({
  markers,
  trust,
}: BehaviorRouteComponents): RouteHandlers<typeof behaviorRoutes> {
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
