import { projectRoutes } from '@askee/client'
import {
  Contributions,
  CreditNames,
  contributionsSchema,
  createCreditNameReceiver,
  creditNamesSchema,
  ProjectFollower,
  ProjectPublisher,
  ProjectReader,
  publisherStateSchema,
  readerCacheSchema,
} from '@askee/projects'
import { defineFeature } from '../../runtime/feature.ts'
import { openDisposableStateFile } from '../../runtime/state-files.ts'
import { invitationsFeature } from '../invitations/feature.ts'
import { createJobFinder } from './jobs.ts'
import { findPublicCode } from './public-code.ts'
import { createProjectHandlers } from './routes.ts'
import { createVolunteerReporter } from './volunteer-report.ts'

const UNFINISHED = new Set(['queued', 'fetching', 'running'])

/** The profile and news of this node's project, and this computer's totals, progress and news of the projects that it helps. */
export const projectsFeature = defineFeature({
  needs: [invitationsFeature],
  create(context, { mesh, consents, invitations, requester, trust, worker }) {
    const projectPublisher = new ProjectPublisher({
      ...context,
      mesh,
      identity: context.secrets.node,
      stored: openDisposableStateFile(context, 'project', publisherStateSchema),
      isAdmitted: (peer) => requester.admission.statusOf(peer) === 'admitted',
      isOpenInvitation: (id) => invitations.own({ includesPrivate: true }).some((one) => one.id === id),
      findPublicCode: (id) => findPublicCode({ mesh, invitations, requester }, id, context.init.domain),
      findJob: createJobFinder(context.clock, requester),
      reportOn: createVolunteerReporter({ mesh, requester, trust }),
    })
    const cache = openDisposableStateFile(context, 'project-cache', readerCacheSchema)
    const projectReader = new ProjectReader({ ...context, mesh, stored: cache })
    const totals = openDisposableStateFile(context, 'contributions', contributionsSchema)
    const contributions = new Contributions(context.clock, totals)
    const projectFollower = new ProjectFollower({
      ...context,
      mesh,
      consents,
      contributions,
      reader: projectReader,
      busyProjects: () =>
        new Set(
          worker.status().leases.flatMap((lease) => (UNFINISHED.has(lease.state) ? lease.requester : [])),
        ),
    })
    worker.onCompleted((task) => projectFollower.addTask(task))
    worker.onSettled((task) => projectFollower.addVerdict(task))
    worker.onInherited((project, inherited) => contributions.setInherited(project, inherited))
    const stored = openDisposableStateFile(context, 'credit-names', creditNamesSchema)
    const creditNames = new CreditNames({ ...context, mesh, stored })
    const creditReceiver = createCreditNameReceiver(mesh, (node, choice) =>
      requester.attributions.setName(node, choice),
    )
    return { creditNames, creditReceiver, projectPublisher, projectReader, projectFollower, contributions }
  },
  services: ({ projectPublisher, projectFollower, creditNames, creditReceiver }) => [
    projectPublisher,
    projectFollower,
    creditReceiver,
    creditNames,
  ],
  routes: projectRoutes,
  handlers: createProjectHandlers,
})
