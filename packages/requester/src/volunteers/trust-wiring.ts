import type { Clock, Milliseconds, NodeId, Timestamp } from '@askee/core'
import { readDocumentSigner } from '@askee/keys'
import {
  anomalyScore,
  type CampaignTrustStore,
  REPUTATION_FLOORS,
  reputationAboveNewcomerLevel,
} from '@askee/trust'
import { createRouter, type Router } from '@askee/trust/routing'
import type { CampaignEvent } from '../api.ts'
import type { RequesterComponents } from '../components.ts'
import { observationForLostLease } from '../coordinator/state/blame.ts'

/** Leases that a node loses within this window count as one failure, because they probably share a cause. */
const FAILURE_WINDOW: Milliseconds = 1000

/** The parts of a requester that depend on its trust in volunteers. The agent and the simulator both use them. */
export type TrustComponents = Required<
  Pick<
    RequesterComponents,
    | 'trusted'
    | 'familiar'
    | 'stopped'
    | 'mayWork'
    | 'reputation'
    | 'notices'
    | 'mayWorkAlone'
    | 'restrictions'
  >
>

export function createTrustComponents(trust: CampaignTrustStore): TrustComponents {
  return {
    trusted: trust.trusted,
    familiar: trust.familiar,
    stopped: trust.stopped,
    restrictions: trust,
    notices: {
      onProbation: trust.onProbation,
      readmitted: { has: (node) => trust.readmitted.has(node) || trust.audited.has(node) },
      watched: trust.watched,
    },
    mayWorkAlone: (node, kind) => trust.bestReputation(node) >= REPUTATION_FLOORS[kind],
    mayWork: (node) => trust.mayWork(node),
    reputation: { of: (node) => reputationAboveNewcomerLevel(trust.reputation(node)) },
  }
}

/** Ranks workers and relays by this node's trust in them. */
export function createTrustBasedRouter(trust: CampaignTrustStore): Router {
  return createRouter(
    (node) => {
      const { evidence } = trust.standing(node)
      return { trust: trust.reputation(node), anomaly: anomalyScore(evidence.accuracy) }
    },
    (node) => trust.mayWork(node),
  )
}

/**
 * Returns a listener that records campaign events as observations of the workers.
 * @param signer returns the node that signed a piece of evidence
 */
export function createTrustObserver(
  trust: Pick<CampaignTrustStore, 'observe' | 'accuse'> & Partial<Pick<CampaignTrustStore, 'passAudit'>>,
  clock: Pick<Clock, 'monotonic'>,
  signer: (document: Uint8Array) => NodeId = readDocumentSigner,
): (event: CampaignEvent) => void {
  let failures: { since: Timestamp; nodes: Set<NodeId> } = { since: 0, nodes: new Set() }
  const isNew = (node: NodeId): boolean => {
    const now = clock.monotonic()
    if (now - failures.since >= FAILURE_WINDOW) failures = { since: now, nodes: new Set() }
    if (failures.nodes.has(node)) return false
    failures.nodes.add(node)
    return true
  }
  return (event) => {
    if (event.type === 'committed') trust.observe(event.node, 'finished')
    else if (event.type === 'agreed' && event.isProbe) trust.passAudit?.(event.node)
    else if (event.type === 'agreed') trust.observe(event.node, 'right')
    else if (event.type === 'accused') {
      const { node, offence, task, evidence, proof, refereed: isRefereed = false } = event.accusation
      const judges = new Set(isRefereed ? [] : evidence.map((document) => signer(document)))
      judges.delete(node)
      trust.accuse(node, { offence, task, judges: [...judges], isProven: proof !== undefined, isRefereed })
    } else if (event.type === 'lease-lost') {
      const incident = observationForLostLease(event.reason)
      if (incident !== undefined && isNew(event.node)) trust.observe(event.node, incident)
    }
  }
}
