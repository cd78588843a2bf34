import type { personalityRoutes } from '@askee/client'
import type { NodeId } from '@askee/core'
import { publicKeyFromNodeId } from '@askee/keys'
import type { Uses } from '../../http/components.ts'
import type { RouteHandlers } from '../../http/register-routes.ts'

export function createPersonalityHandlers({
  personality,
}: Uses<'personality'>): RouteHandlers<typeof personalityRoutes> {
  const view = () => personality.view()
  return {
    personality: view,
    personalityOf: ({ params }) => {
      // Throws for an invalid node ID.
      publicKeyFromNodeId(params.node)
      return personality.of(params.node as NodeId)
    },
    exchangeFragments: ({ body }) => personality.exchange(body.setting).then(view),
    placePersonality: ({ body }) => personality.settle(body.place).then(view),
    splitPersonality: async ({ body }) => ({ shares: await personality.split(body) }),
    restorePersonality: ({ body }) => personality.restore(body.shares).then(view),
    partners: () => personality.partners(),
    partner: ({ params }) => personality.partner(params.node),
  }
}
