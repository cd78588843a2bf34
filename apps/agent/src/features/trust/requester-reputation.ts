import type { NodeId } from '@askee/core'
import { reputationAboveNewcomerLevel, type TrustStore } from '@askee/trust'

/**
 * Returns the reputation that this node gives a requester, for comparison with a consent's minimum reputation. A node earns
 * reputation only by computing for others, so a requester usually has 0. A requester in the zone `isolated` gets -1, which is
 * below every minimum.
 */
export function requesterReputation(trust: TrustStore, requester: NodeId): number {
  return trust.standing(requester).zone === 'isolated'
    ? -1
    : reputationAboveNewcomerLevel(trust.reputation(requester))
}
