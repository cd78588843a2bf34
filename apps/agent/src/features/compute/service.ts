import {
  createRequester,
  createWorker,
  type Requester,
  type Worker,
  type WorkerComponents,
} from '@askee/compute'
import {
  createRevocationExchange,
  createRevocationLookup,
  createTokenVerifier,
  type RevocationExchange,
  type RevocationLookup,
} from '@askee/consent'
import type { Mesh, NodeId } from '@askee/core'
import { createFreezer, type Freezer } from '@askee/freezer'
import { createProver } from '@askee/proofs'
import { createRoutes, type Routes } from '@askee/routing'
import { chooseExecutor, type Executor } from '@askee/sandbox'
import { anomalyOf, type ProofExchange, type ReportExchange, type TrustBook } from '@askee/trust'
import type { AgentContext } from '../../runtime/context.ts'
import type { AgentStores } from '../../runtime/stores.ts'
import { VERSION } from '../../version.ts'
import { type ConsentService, createConsentService } from '../consents/service.ts'
import type { NodeKeys } from '../keys/service.ts'
import { createKnownPeers, type KnownPeers } from '../network/known-peers.ts'
import type { PersonalityService } from '../personality/service.ts'
import { requesterReputation } from '../trust/requester-reputation.ts'
import { observeCampaigns, provenReputation, publishObservations } from '../trust/service.ts'
import { usableMemory } from './slots.ts'

/** Parts that a caller may wrap, for the faults of a simulation. A volunteer's agent wraps nothing. */
export interface AgentDecorators {
  executor?(executor: Executor): Executor
  workerMesh?(mesh: Mesh): Mesh
}

/** What this node computes for others and asks of others, and how consents end it. */
export interface ComputeService {
  readonly executor: Executor
  /** Null where nobody uses the machine. */
  readonly freezer: Freezer | null
  readonly requester: Requester
  /** Whom the requester asks first. */
  readonly routes: Routes
  readonly worker: Worker
  /** What a consent's minimum reputation is compared with. */
  requesterReputation(requester: NodeId): number
  readonly knownPeers: KnownPeers
  readonly exchange: RevocationExchange
  readonly lookup: RevocationLookup
  readonly upkeep: ConsentService
}

/**
 * @param nodeKeys requester and worker speak in its conversations, so that nobody else can read it
 * @param gate what every task passes, and how closely it is held
 * @param trust who gets work from here
 * @param proofs where proven faults are told
 * @param reports what others are told of volunteers
 * @param personality hears of everybody with whom there is work
 */
export function createComputeService(
  base: AgentContext,
  records: AgentStores,
  nodeKeys: NodeKeys,
  gate: Pick<WorkerComponents, 'consents' | 'mayFollow'>,
  trust: TrustBook,
  proofs: Pick<ProofExchange, 'tell'>,
  reports: Pick<ReportExchange, 'news'>,
  personality: Pick<PersonalityService, 'observe'>,
  decorators: AgentDecorators,
): ComputeService {
  const { init, paths, secrets, clock, timers, random, logger } = base
  const { consents, revocations, holdings, blocks, results } = records
  const { node: identity, sealing, compiledKey } = secrets
  const talk = nodeKeys.conversations.mesh
  const freezer = init.signals === 'watch' ? createFreezer({ timers, logger }) : null
  const ownExecutor = chooseExecutor(
    { clock, timers, logger, ...(freezer && { freezer }) },
    { policy: init.executor, cache: { directory: paths.compiled, key: compiledKey } },
  )
  const executor = decorators.executor?.(ownExecutor) ?? ownExecutor
  // Of the requester's own making, and for it: a person who works here must not make it wait, as volunteers' tasks do.
  const checkExecutor = chooseExecutor({ clock, timers, logger }, { policy: init.executor })
  const exchange = createRevocationExchange({
    mesh: talk,
    clock,
    timers,
    logger,
    registry: consents,
    statusKey: () => nodeKeys.signer('status'),
    book: revocations,
  })
  const lookup = createRevocationLookup({ clock, book: revocations, records: exchange, logger })
  const verifyToken = createTokenVerifier({
    clock,
    revocations,
    statuses: exchange,
    lookup,
    onVoid: nodeKeys.onVoid,
    logger,
  })
  const routes = createRoutes(
    (node) => {
      const { evidence } = trust.standing(node)
      return { trust: trust.reputation(node), anomaly: anomalyOf(evidence.accuracy) }
    },
    (node) => trust.mayWork(node),
  )
  const requester = createRequester(
    {
      mesh: talk,
      identity,
      clock,
      timers,
      random,
      logger,
      verifyToken,
      revocations,
      blocks,
      results,
      trusted: trust.trusted,
      familiar: trust.familiar,
      routes,
      mayWork: (node) => trust.mayWork(node),
      stopped: trust.stopped,
      reputation: { of: (node) => provenReputation(trust.reputation(node)) },
      onConsent: (node, { consent, expires, conduct }) =>
        trust.reports.agree(node, conduct === 'told' ? { consent, expires } : null),
      checkExecutor,
      prover: createProver({ clock, timers, logger }, paths.proofs),
      sealing,
    },
    { journal: paths.journal, version: VERSION, checkpointBytes: init.storageBytes / 2 },
  )
  revocations.onRevoked(({ tokens }) => {
    for (const { id, subject } of tokens) trust.reports.withdraw(subject, id)
  })
  observeCampaigns(requester, trust, clock)
  publishObservations(requester, trust.reports, reports, proofs)
  const observe: PersonalityService['observe'] = (node, interaction) => personality.observe(node, interaction)
  observeCampaigns(requester, { observe, accuse: (node) => observe(node, 'wrong') }, clock)
  const reputation = (node: NodeId): number => requesterReputation(trust, node)
  const worker = createWorker(
    {
      mesh: decorators.workerMesh?.(talk) ?? talk,
      identity,
      executor,
      prover: createProver({ clock, timers, logger, ...(freezer && { freezer }) }, paths.proofs),
      ...gate,
      thaw: () => freezer?.thaw(),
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
      clock,
      timers,
      random,
      logger,
    },
    {
      slots: init.slots === 'by-rules' ? 1 : init.slots,
      version: VERSION,
      journal: paths.ledger,
      memoryBytes: Math.floor(0.75 * usableMemory()),
      requesterReputation: reputation,
    },
  )
  return {
    executor,
    freezer,
    requester,
    routes,
    worker,
    requesterReputation: reputation,
    knownPeers: createKnownPeers({ consents, requester }),
    exchange,
    lookup,
    upkeep: createConsentService({ consents, holdings, worker, blocks, executor, clock, timers, logger }),
  }
}
