import { alarmRoutes } from './api/alarms.ts'
import { auditRoutes } from './api/audit.ts'
import { behaviorRoutes } from './api/behavior.ts'
import { campaignRoutes } from './api/campaigns.ts'
import { complianceRoutes } from './api/compliance.ts'
import { consentRoutes } from './api/consents.ts'
import { damageRoutes } from './api/damage.ts'
import { domainRoutes } from './api/domains.ts'
import { expiryRoutes } from './api/expiries.ts'
import { fleetRoutes } from './api/fleet.ts'
import { hardwareRoutes } from './api/hardware.ts'
import { historyRoutes } from './api/history.ts'
import { invitationRoutes } from './api/invitations.ts'
import { jobTaskRoutes } from './api/job-tasks.ts'
import { jobRoutes } from './api/jobs.ts'
import { keyRoutes } from './api/keys.ts'
import { networkRoutes } from './api/network.ts'
import { nodeRoutes } from './api/node.ts'
import { pairingRoutes } from './api/pairing.ts'
import { personalityRoutes } from './api/personality.ts'
import { practiceRoutes } from './api/practice.ts'
import { progressRoutes } from './api/progress.ts'
import { projectRoutes } from './api/projects.ts'
import { recordRoutes } from './api/records.ts'
import { recoveryRoutes } from './api/recovery.ts'
import { recoveryCodeRoutes } from './api/recovery-code.ts'
import { rulesRoutes } from './api/rules.ts'
import { runRoutes } from './api/runs.ts'
import { simulationRoutes } from './api/simulation.ts'
import { trustRoutes } from './api/trust.ts'
import { updateRoutes } from './api/updates.ts'
import { volunteerRoutes } from './api/volunteers.ts'
import { workRoutes } from './api/work.ts'

/** The route table of each feature, under its heading in the API reference. */
export const ROUTES_BY_FEATURE = {
  Node: nodeRoutes,
  Alarms: alarmRoutes,
  Expiries: expiryRoutes,
  Network: networkRoutes,
  Work: workRoutes,
  Repair: damageRoutes,
  Rules: rulesRoutes,
  Hardware: hardwareRoutes,
  Consents: consentRoutes,
  Invitations: invitationRoutes,
  Pairing: pairingRoutes,
  Projects: projectRoutes,
  Domains: domainRoutes,
  Campaigns: campaignRoutes,
  Runs: runRoutes,
  Jobs: jobRoutes,
  Progress: progressRoutes,
  Tasks: jobTaskRoutes,
  History: historyRoutes,
  Records: recordRoutes,
  Volunteers: volunteerRoutes,
  Trust: trustRoutes,
  Behavior: behaviorRoutes,
  Personality: personalityRoutes,
  'Recovery code': recoveryCodeRoutes,
  Keys: keyRoutes,
  Recovery: recoveryRoutes,
  Audit: auditRoutes,
  Compliance: complianceRoutes,
  Fleet: fleetRoutes,
  Updates: updateRoutes,
  Simulation: simulationRoutes,
  Practice: practiceRoutes,
}

type Tables = typeof ROUTES_BY_FEATURE
/** The type of all features' route tables, merged into one. */
export type Routes = { [F in keyof Tables]: (table: Tables[F]) => void }[keyof Tables] extends (
  all: infer All,
) => void
  ? All
  : never

/** Every route of the control API, keyed by the name that its handler and its client method share. */
export const ROUTES: Routes = Object.assign({}, ...Object.values(ROUTES_BY_FEATURE))
