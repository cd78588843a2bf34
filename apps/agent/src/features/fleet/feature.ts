import { fleetRoutes } from '@askee/client'
import { createFleetMembership } from '@askee/fleet/membership'
import { defineFeature } from '../../runtime/feature.ts'
import { AGENT_VERSION } from '../../version.ts'
import { alarmsFeature } from '../alarms/feature.ts'
import { governorFeature } from '../governor/feature.ts'
import { invitationsFeature } from '../invitations/feature.ts'
import { recoveryFeature } from '../recovery/feature.ts'
import { createFleetHandlers } from './routes.ts'

/** This machine's membership of a fleet, and the policy that it follows. */
export const fleetFeature = defineFeature({
  needs: [alarmsFeature, invitationsFeature, governorFeature, recoveryFeature],
  create(context, components) {
    const { stores, mesh, nodeKeys, invitations, executor, governorService } = components
    const { consentService, requester, backupHosting, audit, alarms, suspectedProjects } = components
    const membership = createFleetMembership(context, {
      ...stores,
      version: AGENT_VERSION,
      codeFile: context.init.fleetCodeFile,
      messaging: nodeKeys.conversations,
      mesh,
      invitations,
      executor,
      governorService,
      revoke: (consent, reason) => consentService.revoke(consent, reason),
      hasOwnData: () =>
        [requester.list(), invitations.own({ includesPrivate: true }), backupHosting.list()].some(
          (all) => all.length > 0,
        ),
      restart: () => context.requestStop('restart'),
      assertMayGrant(project) {
        audit.watch.health.assertGood()
        suspectedProjects.assertNotSuspected(project)
      },
      projectAlarms: () =>
        alarms.list().filter(({ kind }) => kind === 'project-impostor' || kind === 'partner-identity'),
      dismissAlarm: (id) => alarms.answer(id, 'false'),
    })
    return { membership }
  },
  services: ({ membership }) => [membership],
  routes: fleetRoutes,
  handlers: createFleetHandlers,
})
