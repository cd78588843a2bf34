import { mishapOf, type Requester, verifyBrokenCommitment } from '@askee/compute'
import type { Clock, Milliseconds, NodeId, Timestamp } from '@askee/core'
import { signerOf } from '@askee/keys'
import { createRouter, type Router } from '@askee/routing'
import { openDatabase } from '@askee/store'
import {
  anomalyOf,
  createTrustStore,
  noEvidence,
  type ProofExchange,
  type ProofKinds,
  type ReportExchange,
  reputationOf,
  TRUST_MIGRATIONS,
  type TrustStore,
  verifyTwoReports,
} from '@askee/trust'
import type { AgentContext } from '../../runtime/context.ts'

/**
 * Opens this node's trust records of the nodes that computed for it.
 * @throws AskeeError `store/*`
 */
export function openTrust({ paths, secrets, clock, timers, logger, opened }: AgentContext): TrustStore {
  const database = openDatabase(paths.trust, TRUST_MIGRATIONS, { ...secrets.sealing, late: true })
  opened.push(database)
  return createTrustStore({ database, clock, timers, logger })
}

/** Ranks workers and relays by this node's trust in them. */
export function createTrustRouting(trust: TrustStore): Router {
  return createRouter(
    (node) => {
      const { evidence } = trust.standing(node)
      return { trust: trust.reputation(node), anomaly: anomalyOf(evidence.accuracy) }
    },
    (node) => trust.mayWork(node),
  )
}

/** The verifiers for each kind of proof that a node contradicted itself. */
export const PROOF_KINDS: ProofKinds = {
  'broken-commitment': verifyBrokenCommitment,
  'two-reports': verifyTwoReports,
}

const INITIAL_REPUTATION = reputationOf(noEvidence(0))

/**
 * The value that a campaign's minimum reputation is compared with. It is 0 for a new node, so any positive minimum excludes
 * those.
 */
export function provenReputation(reputation: number): number {
  return reputation > INITIAL_REPUTATION ? reputation : 0
}

/** Leases that a node loses within this time count as one failure, because they have one cause. */
const FAILURE_WINDOW: Milliseconds = 1000

/** Records the outcomes of this node's campaigns as observations of the workers. */
export function observeCampaigns(
  requester: Pick<Requester, 'onEvent'>,
  trust: Pick<TrustStore, 'observe' | 'accuse'>,
  clock: Clock,
): void {
  let failures: { since: Timestamp; nodes: Set<NodeId> } = { since: 0, nodes: new Set() }
  const isNew = (node: NodeId): boolean => {
    const now = clock.monotonic()
    if (now - failures.since >= FAILURE_WINDOW) failures = { since: now, nodes: new Set() }
    if (failures.nodes.has(node)) return false
    failures.nodes.add(node)
    return true
  }
  requester.onEvent((event) => {
    if (event.type === 'committed') trust.observe(event.node, 'finished')
    else if (event.type === 'agreed') trust.observe(event.node, 'right')
    else if (event.type === 'accused') {
      const { node, offence, task, evidence, proof } = event.accusation
      const judges = new Set(evidence.map(signerOf))
      judges.delete(node)
      trust.accuse(node, { offence, task, judges: [...judges], isProven: proof !== undefined })
    } else if (event.type === 'lease-lost') {
      const failure = mishapOf(event.reason)
      if (failure !== undefined && isNew(event.node)) trust.observe(event.node, failure)
    }
  })
}

/** Publishes reports and proofs about the volunteers who agreed to that. */
export function publishObservations(
  requester: Pick<Requester, 'onEvent'>,
  agreements: Pick<TrustStore['reports'], 'agreed'>,
  reports: Pick<ReportExchange, 'news'>,
  proofs: Pick<ProofExchange, 'tell'>,
): void {
  requester.onEvent((event) => {
    if (event.type === 'finished') reports.news()
    if (event.type !== 'accused' || event.accusation.offence !== 'broken-commitment') return
    const { node, evidence } = event.accusation
    // The proof reveals the consent and the node's result, so it needs the volunteer's agreement.
    if (agreements.agreed().has(node)) void proofs.tell('broken-commitment', evidence)
  })
}
