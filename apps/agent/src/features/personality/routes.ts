import type { personalityRoutes, recoveryCodeRoutes } from '@askee/client'
import type { NodeId } from '@askee/core'
import { publicKeyFromNodeId } from '@askee/keys'
import type { RecoveryCodeService } from '@askee/personality/lasting'
import type { Uses } from '../../http/components.ts'
import type { RouteHandlers } from '../../http/register-routes.ts'

export function createPersonalityHandlers({
  personality,
  recoveryCodes,
}: Uses<'personality'> & { readonly recoveryCodes: RecoveryCodeService }): RouteHandlers<
  typeof personalityRoutes & typeof recoveryCodeRoutes
> {
  const view = () => {
    const { fragments, ...rest } = personality.view()
    return { ...rest, fragments: { ...fragments, lasting: recoveryCodes.view() } }
  }
  return {
    personality: view,
    personalityOf: ({ params }) => {
      // Throws for an invalid node ID.
      publicKeyFromNodeId(params.node)
      return personality.of(params.node as NodeId)
    },
    exchangeFragments: ({ body }) =>
      personality.exchange(body.setting).then(recoveryCodes.enforcePermission).then(view),
    placePersonality: ({ body }) => personality.settle(body.place).then(view),
    splitPersonality: async ({ body }) => {
      const shares = await personality.split(body)
      recoveryCodes.enable()
      return { shares }
    },
    restorePersonality: ({ body, signal }) => recoveryCodes.restore(body, signal).then(view),
    lastingFragment: recoveryCodes.view,
    recoveryCode: async () => ({ code: await recoveryCodes.createCode(), ...recoveryCodes.view() }),
    replaceRecoveryCode: async () => ({ code: await recoveryCodes.replaceCode(), ...recoveryCodes.view() }),
    checkRecovery: ({ body, signal }) => recoveryCodes.check(body, signal),
    restoreComputer: ({ body, signal }) => recoveryCodes.restore(body, signal),
    withdrawLastingFragment: () => recoveryCodes.withdraw().then(recoveryCodes.view),
    partners: () => personality.partners(),
    partner: ({ params }) => personality.partner(params.node),
  }
}
