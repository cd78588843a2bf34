import type { MarkerService } from '@askee/behavior'
import type { Sentinel } from '@askee/behavior/monitor'
import type { DomainDiscovery, DomainWatcher, Inbox, InvitationService } from '@askee/discovery'
import type { FleetMembership } from '@askee/fleet/membership'
import type { Libp2pMesh } from '@askee/network'
import type { PersonalityService } from '@askee/personality/node'
import type { Contributions } from '@askee/projects'
import type { BackupHostingService, BackupService } from '@askee/recovery/node'
import type { Executor } from '@askee/sandbox'
import type { TrustStore } from '@askee/trust'
import type { Router } from '@askee/trust/routing'
import type { AlarmList } from '../features/alarms/list.ts'
import type { SuspectedProjects } from '../features/alarms/suspected-projects.ts'
import type { AuditService } from '../features/audit/service.ts'
import type { ComputeService } from '../features/compute/service.ts'
import type { DismissedExpiries } from '../features/consents/expiry.ts'
import type { ConsentPeriodReporter } from '../features/consents/period-reporter.ts'
import type { ExpiryList } from '../features/expiries/list.ts'
import type { ActivityRecorder } from '../features/governor/activity.ts'
import type { GovernorService } from '../features/governor/service.ts'
import type { RecoveryTerms } from '../features/invitations/recovery-terms.ts'
import type { SignedCodes } from '../features/invitations/signed-codes.ts'
import type { JobService } from '../features/jobs/service.ts'
import type { KeyServices } from '../features/keys/open.ts'
import type { KeyUsageMonitor } from '../features/keys/usage-monitor.ts'
import type { RelaySettings } from '../features/network/relay-settings.ts'
import type { PracticeService } from '../features/practice/service.ts'
import type { ThroughputLog } from '../features/progress/throughput.ts'
import type { WarningService } from '../features/trust/warnings.ts'
import type { ZoneService } from '../features/trust/zones.ts'
import type { UpdateService } from '../features/updates/service.ts'
import type { VolunteerRoster } from '../features/volunteers/roster.ts'
import type { FeatureContext } from '../runtime/context.ts'
import type { AgentStores } from '../runtime/stores.ts'

/** The context and the named components. The type checker verifies that a handler's feature needs those that it uses. */
export type Uses<Names extends keyof SharedComponents> = FeatureContext & Pick<SharedComponents, Names>

/** The components that handlers share. */
export interface SharedComponents
  extends Pick<AgentStores, 'consents' | 'revocations' | 'blocks'>,
    ComputeService,
    KeyServices {
  readonly mesh: Libp2pMesh
  readonly relaySettings: RelaySettings
  readonly alarms: AlarmList
  readonly suspectedProjects: SuspectedProjects
  readonly expiries: ExpiryList
  readonly dismissedExpiries: DismissedExpiries
  readonly periodReporter: ConsentPeriodReporter
  readonly signedCodes: SignedCodes
  readonly audit: AuditService
  readonly keyUsage: KeyUsageMonitor
  /** Null if behavioral markers are disabled. */
  readonly markers: MarkerService | null
  readonly sentinel: Sentinel
  readonly trust: TrustStore
  readonly zones: ZoneService
  readonly warnings: WarningService
  readonly routes: Router
  readonly personality: PersonalityService
  readonly executor: Executor
  readonly invitations: InvitationService
  readonly recoveryTerms: RecoveryTerms
  readonly inbox: Inbox
  readonly domains: DomainDiscovery
  readonly domainWatch: DomainWatcher
  readonly governorService: GovernorService
  readonly activity: ActivityRecorder
  readonly backups: BackupService
  readonly backupHosting: BackupHostingService
  readonly membership: FleetMembership
  readonly releases: UpdateService
  readonly jobs: JobService
  readonly practice: PracticeService
  readonly throughput: ThroughputLog
  readonly roster: VolunteerRoster
  readonly contributions: Contributions
}
