import { volunteerRoutes } from '@askee/client'
import { defineFeature } from '../../runtime/feature.ts'
import { createSuspicionReports } from '../alarms/suspicion-reports.ts'
import { computeFeature } from '../compute/feature.ts'
import { networkFeature } from '../network/feature.ts'
import { createAdmissionHandlers } from './admission-routes.ts'
import { createAgreementTracker } from './agreements.ts'
import { createVolunteerRoster } from './roster.ts'
import { createVolunteerHandlers } from './routes.ts'

/** The roster of this node's volunteers, and their standing. */
export const volunteersFeature = defineFeature({
  needs: [networkFeature],
  observes: [computeFeature],
  create(context, components) {
    const { revocations, revocationExchange, invitations, trust, requester, mesh, personality } = components
    const roster = createVolunteerRoster({
      ...context,
      revocations,
      table: trust.volunteers,
      requester,
      mesh,
    })
    components.knownPeers.observeRoster(roster)
    requester.admission.setMoveHandler((from, to) => {
      trust.move(from, to)
      return { tasks: trust.countFinished(to), taskTime: Math.round(roster.move(from, to)) }
    })
    requester.admission.onSiteNodeDeleted((node, site) => roster.move(node, site))
    personality.onPartnerMove((announced, previous) =>
      requester.admission.recordGreeting(announced, previous),
    )
    const parts = { roster, requester, revocationExchange, invitations, mesh }
    return {
      roster,
      agreementTracker: createAgreementTracker({ ...context, ...parts }),
      suspicionReports: createSuspicionReports({ ...context, ...parts }),
    }
  },
  services: ({ roster, agreementTracker, suspicionReports }) => [roster, agreementTracker, suspicionReports],
  routes: volunteerRoutes,
  handlers: (components) => ({
    ...createVolunteerHandlers(components),
    ...createAdmissionHandlers(components),
    jobWaits({ params }) {
      const { requester, roster } = components
      const known = new Map(roster.list().map(({ node, consentEnds }) => [node, consentEnds]))
      return requester.waits(requester.find(params.id), known)
    },
  }),
})
