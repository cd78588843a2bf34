import { alarmsFeature } from './features/alarms/feature.ts'
import { auditFeature } from './features/audit/feature.ts'
import { behaviorFeature } from './features/behavior/feature.ts'
import { campaignsFeature } from './features/campaigns/feature.ts'
import { computeFeature } from './features/compute/feature.ts'
import { consentsFeature } from './features/consents/feature.ts'
import { domainsFeature } from './features/domains/feature.ts'
import { expiriesFeature } from './features/expiries/feature.ts'
import { fleetFeature } from './features/fleet/feature.ts'
import { governorFeature } from './features/governor/feature.ts'
import { hardwareFeature } from './features/hardware/feature.ts'
import { invitationsFeature } from './features/invitations/feature.ts'
import { jobsFeature } from './features/jobs/feature.ts'
import { keysFeature } from './features/keys/feature.ts'
import { networkFeature } from './features/network/feature.ts'
import { nodeFeature } from './features/node/feature.ts'
import { pairingFeature } from './features/pairing/feature.ts'
import { personalityFeature } from './features/personality/feature.ts'
import { recoveryCodeFeature } from './features/personality/recovery-code-feature.ts'
import { practiceFeature } from './features/practice/feature.ts'
import { progressFeature } from './features/progress/feature.ts'
import { projectsFeature } from './features/projects/feature.ts'
import { recordsFeature } from './features/records/feature.ts'
import { recoveryFeature } from './features/recovery/feature.ts'
import { simulationFeature } from './features/simulation/feature.ts'
import { storageFeature } from './features/storage/feature.ts'
import { trustFeature } from './features/trust/feature.ts'
import { updatesFeature } from './features/updates/feature.ts'
import { volunteersFeature } from './features/volunteers/feature.ts'

/** The features of an agent. Each declares what it needs, and so when it is created, started and stopped. */
export const FEATURES = [
  storageFeature,
  networkFeature,
  auditFeature,
  personalityFeature,
  behaviorFeature,
  computeFeature,
  trustFeature,
  invitationsFeature,
  domainsFeature,
  governorFeature,
  keysFeature,
  consentsFeature,
  campaignsFeature,
  recordsFeature,
  jobsFeature,
  pairingFeature,
  progressFeature,
  volunteersFeature,
  projectsFeature,
  updatesFeature,
  recoveryFeature,
  recoveryCodeFeature,
  fleetFeature,
  simulationFeature,
  practiceFeature,
  hardwareFeature,
  alarmsFeature,
  expiriesFeature,
  nodeFeature,
] as const
