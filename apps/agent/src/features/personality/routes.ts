import type { personalityRoutes } from '@askee/client'
import type { NodeId } from '@askee/core'
import { publicKeyFromNodeId } from '@askee/keys'
import type { PersonalityService } from '@askee/personality/node'
import type { RouteHandlers } from '../../http/register-routes.ts'

export interface PersonalityRouteComponents {
  readonly personality: PersonalityService
}

export function createPersonalityHandlers({
  personality,
}: PersonalityRouteComponents): RouteHandlers<typeof personalityRoutes> {
  return {
    personality: () => personality.view(),
    personalityOf: ({ params }) => {
      // Throws for an invalid node ID.
      publicKeyFromNodeId(params.node)
      return personality.of(params.node as NodeId)
    },
    exchangeFragments: async ({ body }) => {
      await personality.exchange(body.setting)
      return personality.view()
    },
    placePersonality: async ({ body }) => {
      await personality.settle(body.place)
      return personality.view()
    },
    splitPersonality: async ({ body }) => ({
      shares: await personality.split(body),
    }),
    restorePersonality: async ({ body }) => {
      await personality.restore(body.shares)
      return personality.view()
    },
    partners: () => personality.partners(),
    partner: ({ params }) => personality.partner(params.node),
  }
}
