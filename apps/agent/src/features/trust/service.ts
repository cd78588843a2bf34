import { mishapOf, type Requester, verifyBrokenCommitment } from '@askee/compute'
import type { Clock, Milliseconds, NodeId, Timestamp } from '@askee/core'
import { signerOf } from '@askee/keys'
import { createRoutes, type Routes } from '@askee/routing'
import { openDatabase } from '@askee/store'
import {
  anomalyOf,
  createTrustBook,
  noEvidence,
  type ProofExchange,
  type ProofKinds,
  type ReportExchange,
  reputationOf,
  TRUST_MIGRATIONS,
  type TrustBook,
  verifyTwoReports,
} from '@askee/trust'
import type { AgentContext } from '../../runtime/context.ts'

/** Opens what this node remembers of those that computed for it. @throws AskeeError `store/*` */
export function openTrust({ paths, secrets, clock, timers, logger, opened }: AgentContext): TrustBook {
  const database = openDatabase(paths.trust, TRUST_MIGRATIONS, { ...secrets.sealing, late: true })
  opened.push(database)
  return createTrustBook({ database, clock, timers, logger })
}

/** Ranks workers and relays by this node's trust in them. */
export function createTrustRouting(trust: TrustBook): Routes {
  return createRoutes(
    (node) => {
      const { evidence } = trust.standing(node)
      return { trust: trust.reputation(node), anomaly: anomalyOf(evidence.accuracy) }
    },
    (node) => trust.mayWork(node),
  )
}

/** What proves to anybody that a node contradicts itself. */
export const PROOF_KINDS: ProofKinds = {
  'broken-commitment': verifyBrokenCommitment,
  'two-reports': verifyTwoReports,
}

const NEWCOMER = reputationOf(noEvidence(0))

/** What campaigns with a least reputation go by: any above 0 leaves out those of whom nothing is known. */
export function provenReputation(reputation: number): number {
  return reputation > NEWCOMER ? reputation : 0
}

/** Tasks that a node loses within this time are one misfortune: it was late once, or away once. */
const TOGETHER: Milliseconds = 1000

/** Fills the book with what this node's own campaigns see. */
export function observeCampaigns(
  requester: Pick<Requester, 'onEvent'>,
  trust: Pick<TrustBook, 'observe' | 'accuse'>,
  clock: Clock,
): void {
  let mishaps: { since: Timestamp; nodes: Set<NodeId> } = { since: 0, nodes: new Set() }
  const isNew = (node: NodeId): boolean => {
    const now = clock.monotonic()
    if (now - mishaps.since >= TOGETHER) mishaps = { since: now, nodes: new Set() }
    if (mishaps.nodes.has(node)) return false
    mishaps.nodes.add(node)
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
      const mishap = mishapOf(event.reason)
      if (mishap !== undefined && isNew(event.node)) trust.observe(event.node, mishap)
    }
  })
}

/** Tells others what campaigns show of volunteers who agreed to it. */
export function publishObservations(
  requester: Pick<Requester, 'onEvent'>,
  agreements: Pick<TrustBook['reports'], 'agreed'>,
  reports: Pick<ReportExchange, 'news'>,
  proofs: Pick<ProofExchange, 'tell'>,
): void {
  requester.onEvent((event) => {
    if (event.type === 'finished') reports.news()
    if (event.type !== 'accused' || event.accusation.offence !== 'broken-commitment') return
    const { node, evidence } = event.accusation
    // The proof names the consent, and what the node computed.
    if (agreements.agreed().has(node)) void proofs.tell('broken-commitment', evidence)
  })
}
