import { availableParallelism } from 'node:os'
import { createProver } from '@askee/compute-protocol/proofs'
import {
  createRevocationExchange,
  createRevocationLookup,
  createTokenVerifier,
  type RevocationExchange,
  type RevocationLookup,
} from '@askee/consent'
import { measureDisk, type NodeId } from '@askee/core'
import { verifyFleetCertificate } from '@askee/fleet/member-certificate'
import { createFreezer, type Freezer } from '@askee/idle/freezer'
import { createSleepInhibitor } from '@askee/idle/profile'
import type { PersonalityService } from '@askee/personality/node'
import {
  createRequester,
  createTrustComponents,
  createTrustObserver,
  type Requester,
  refereeCpusOf,
} from '@askee/requester'
import { chooseExecutor, createOutputSpool, type Executor } from '@askee/sandbox'
import type { ProofExchange, ReportExchange, TrustStore } from '@askee/trust'
import type { Router } from '@askee/trust/routing'
import { createWorker, type Worker, type WorkerComponents } from '@askee/worker'
import type { AgentContext, FaultInjectionWrappers } from '../../runtime/context.ts'
import type { AgentStores } from '../../runtime/stores.ts'
import { AGENT_VERSION } from '../../version.ts'
import { type ConsentService, createConsentService } from '../consents/service.ts'
import { checkPublicInvitation } from '../invitations/public-access.ts'
import type { NodeKeyService } from '../keys/service.ts'
import type { KnownPeers } from '../network/known-peers.ts'
import { publishTrustReports, requesterReputation } from '../trust/service.ts'
import { type CredentialSources, type MachineCredentials, openMachineCredentials } from './credentials.ts'
import { openMeteredModules } from './metered-modules.ts'
import { WorkProblems } from './problems.ts'
import { createResultQuota } from './result-quota.ts'
import { isMemoryShort, usableMemoryBytes } from './slots.ts'

/** This node's requester and worker, and the services that revoke consents. */
export interface ComputeService {
  readonly requester: Requester
  readonly worker: Worker
  readonly workProblems: WorkProblems
  readonly credentials: MachineCredentials
  /** The reputation that this node gives a requester. A consent allows work only if this value reaches the consent's minimum. */
  requesterReputation(requester: NodeId): number
  readonly revocationExchange: RevocationExchange
  readonly lookup: RevocationLookup
  readonly consentService: ConsentService
}

export interface ComputeComponents extends NodeExecutors, CredentialSources {
  /** Provides the encrypted sessions in which requester and worker communicate. */
  readonly nodeKeys: NodeKeyService
  /** Checks each task's consent, and decides whether a task may reuse the previous task's process. */
  readonly gate: Pick<WorkerComponents, 'consents' | 'mayFollow' | 'isAwaitingWitness'>
  /** Decides which nodes may receive work. */
  readonly trust: TrustStore
  /** Ranks the nodes, to decide which receive work first. */
  readonly routes: Router
  /** Publishes proofs of misbehavior. */
  readonly proofs: Pick<ProofExchange, 'publish'>
  /** Publishes reports on volunteers. */
  readonly reports: Pick<ReportExchange, 'publishIfDue'>
  /** Records each interaction with another node. */
  readonly personality: Pick<PersonalityService, 'observe' | 'announcementFor' | 'verify'>
  /** Records each node that makes a verified offer. */
  readonly knownPeers: Pick<KnownPeers, 'addVolunteer'>
}

export function createComputeService(
  base: AgentContext,
  { consents, revocations, holdings, blocks, results }: AgentStores,
  components: ComputeComponents,
  decorators: FaultInjectionWrappers,
): ComputeService {
  const { init, paths, secrets, clock, timers, random, logger } = base
  const { executor, checkExecutor, freezer, nodeKeys, gate } = components
  const { trust, routes, proofs, reports, personality, knownPeers } = components
  const { node: identity, sealing } = secrets
  const sessionMesh = nodeKeys.conversations.mesh
  const ports = { clock, timers, random, logger }
  const revocationExchange = createRevocationExchange({
    ...ports,
    mesh: sessionMesh,
    registry: consents,
    statusKey: () => nodeKeys.signer('status'),
    book: revocations,
  })
  const lookup = createRevocationLookup({ clock, book: revocations, records: revocationExchange, logger })
  const verifyToken = createTokenVerifier({
    clock,
    revocations,
    statuses: revocationExchange,
    lookup: createRevocationLookup({ clock, book: revocations, records: revocationExchange.paced, logger }),
    onVoid: nodeKeys.onVoid,
    logger,
  })
  const requester = createRequester(
    {
      ...ports,
      mesh: sessionMesh,
      identity,
      verifyToken,
      verifyFleetCertificate,
      checkPublicInvitation: (node, presented) =>
        checkPublicInvitation(components.invitations, identity.id, node, presented),
      listVolunteers: () => trust.volunteers.all().map(({ node }) => node),
      verifyPersonality: (announcement) => personality.verify(announcement),
      revocations,
      blocks,
      results,
      quota: createResultQuota(blocks, paths.results),
      ...createTrustComponents(trust),
      routes,
      onConsent: (node, { consent, expires, conduct, allowsNotices }) => {
        knownPeers.addVolunteer(node, consent)
        trust.reports.agree(node, conduct === 'told' ? { consent, expires, allowsNotices } : null)
      },
      sleepInhibitor: createSleepInhibitor({ timers, logger }, 'A job is running'),
      checkExecutor,
      meteredModules: openMeteredModules(base),
      prover: createProver({ clock, timers, logger }, paths.proofs),
      sealing,
    },
    {
      journal: paths.journal,
      version: AGENT_VERSION,
      checkpointBytes: init.storageBytes / 2,
      refereeCpus: init.refereeCpus ?? refereeCpusOf(availableParallelism()),
      refereeMemoryBytes: usableMemoryBytes() / 2,
    },
  )
  revocations.onRevoked(({ tokens }) => {
    for (const { id, subject } of tokens) trust.reports.withdraw(subject, id)
  })
  requester.onEvent(createTrustObserver(trust, clock))
  publishTrustReports(requester, trust.reports, reports, proofs)
  const observe: PersonalityService['observe'] = (node, interaction) => personality.observe(node, interaction)
  requester.onEvent(createTrustObserver({ observe, accuse: (node) => observe(node, 'wrong') }, clock))
  const reputation = (node: NodeId): number => requesterReputation(trust, node)
  const credentials = openMachineCredentials(base, consents, components)
  const { allocation } = init
  const slots = init.slots === 'by-rules' ? 1 : init.slots
  const workProblems = new WorkProblems({
    clock,
    freeDiskBytes: () => measureDisk(paths.directory)?.freeBytes ?? 0,
    checkSandbox: async () => executor.check?.(),
  })
  const worker = createWorker(
    {
      ...ports,
      mesh: decorators.workerMesh?.(sessionMesh) ?? sessionMesh,
      identity,
      executor,
      prover: createProver({ clock, timers, logger, ...(freezer && { freezer }) }, paths.proofs),
      ...gate,
      ...(allocation?.instrument && { instrument: allocation.instrument }),
      onTaskError: (job, code, error) => workProblems.onTaskError(job, code, error),
      onOffer: (job, error) => workProblems.onOffer(job, error),
      thaw: () => freezer?.thaw(),
      hasLiveConsent: (requester) => consents.hasLiveConsent(requester),
      credentials: credentials.presentTo,
      endings: consents,
      uses: {
        used(consent, use) {
          consents.used(consent, use)
          const limits = consents.limitsOf(consent)
          if (limits !== undefined) observe(limits.requester, 'asked')
        },
      },
      holdings,
      blocks,
      sealing,
    },
    {
      slots,
      version: AGENT_VERSION,
      journal: paths.ledger,
      memoryBytes: Math.floor(0.75 * usableMemoryBytes()),
      requesterReputation: reputation,
      // Without a work buffer, requesters do not wait for the node's return.
      ...(allocation && {
        memoryBytes: allocation.memoryBytes,
        endsAt: allocation.endsAt,
        queue: 2 * slots,
        share: 1,
        // No user waits for the CPU.
        suspendCpuTime: 15_000,
      }),
    },
  )
  worker.onCompleted((task) => workProblems.onCompleted(task))
  if (allocation !== undefined) worker.setSlots(slots, allocation.memoryBytes)
  const consentService = createConsentService({
    ...ports,
    consents,
    holdings,
    requester,
    worker,
    blocks,
    executor,
  })
  return {
    requester,
    worker,
    workProblems,
    credentials,
    requesterReputation: reputation,
    revocationExchange,
    lookup,
    consentService,
  }
}

/** The sandboxes in which this node runs tasks. */
export interface NodeExecutors {
  /** Runs the tasks of other requesters. */
  readonly executor: Executor
  /** Runs the checks that this node makes of its own campaigns' results. Unlike `executor`, it is not frozen on user input. */
  readonly checkExecutor: Executor
  /** Freezes tasks on user input. Null on an unattended machine. */
  readonly freezer: Freezer | null
}

export function createExecutors(
  { init, paths, secrets, clock, timers, logger, random, scriptedActivity }: AgentContext,
  decorators: FaultInjectionWrappers,
): NodeExecutors {
  const freezer =
    init.signals === 'watch'
      ? createFreezer({ timers, logger }, { program: init.inputWatcher, scriptedInput: scriptedActivity })
      : null
  const outputSpool = createOutputSpool(paths.directory, random)
  const components = { clock, timers, logger, outputSpool, isMemoryShort }
  const executor = chooseExecutor(
    { ...components, ...(freezer && { freezer }) },
    { policy: init.executor, cache: { directory: paths.compiled, key: secrets.compiledKey } },
  )
  return {
    executor: decorators.executor?.(executor) ?? executor,
    checkExecutor: chooseExecutor(components, { policy: init.executor }),
    freezer,
  }
}
