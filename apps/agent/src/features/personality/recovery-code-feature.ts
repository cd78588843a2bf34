import { isDeepStrictEqual } from 'node:util'
import { personalityRoutes, recoveryCodeRoutes } from '@askee/client'
import type { NodeId } from '@askee/core'
import { type Rules, UNATTENDED_RULES } from '@askee/idle/governor/rules'
import { openRecoveryCodeService } from '@askee/personality/lasting'
import { defineFeature } from '../../runtime/feature.ts'
import { governorFeature } from '../governor/feature.ts'
import { invitationsFeature } from '../invitations/feature.ts'
import { createPersonalityHandlers } from './routes.ts'

/** The recovery code and the lasting fragments. It serves the personality's routes too, because shares also find that fragment. */
export const recoveryCodeFeature = defineFeature({
  needs: [invitationsFeature, governorFeature],
  create(
    context,
    {
      stores,
      mesh,
      personality,
      consents,
      credentials,
      invitations,
      recoveryTerms,
      governorService,
      requester,
      trust,
    },
  ) {
    const { rulesService } = governorService
    const getRules = (): Rules | null => {
      const rules = rulesService.rules()
      return isDeepStrictEqual(rules, UNATTENDED_RULES) && rulesService.view().origin === 'default'
        ? null
        : rules
    }
    // A volunteer whose standing is disputed has just made a new code, which needs a backup meanwhile.
    const isAdmitted = (node: NodeId, mode?: 'invited'): boolean =>
      requester.admission.statusOf(node, mode) === 'admitted' || requester.admission.isDisputed(node)
    const areRulesLost = (): boolean => context.secrets.damage.stopsWork()
    const recoveryCodes = openRecoveryCodeService({
      ...context,
      mesh,
      personality,
      consents,
      credentials,
      invitations,
      audit: stores.audit,
      rules: {
        get: getRules,
        set: rulesService.set,
        origin: () => (areRulesLost() ? 'lost' : rulesService.view().origin),
      },
      onReplaced: (former, next, previous) => requester.admission.replacePersonality(former, next, previous),
      isProjectOf: (node) => recoveryTerms.areOffered() && (node === undefined || isAdmitted(node)),
      isKnownVolunteer: (node) => isAdmitted(node, 'invited') || trust.countFinished(node) > 0,
    })
    return { recoveryCodes }
  },
  services: ({ recoveryCodes }) => [recoveryCodes],
  routes: { ...personalityRoutes, ...recoveryCodeRoutes },
  handlers: createPersonalityHandlers,
})
