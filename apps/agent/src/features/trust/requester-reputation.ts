import type { NodeId } from '@askee/core'
import { type TrustStore, zeroIfNewcomerReputation } from '@askee/trust'

/**
 * Returns a requester's reputation on this node, which a consent's minimum reputation is compared with. Reputation is earned
 * only by computing for others, so it is usually 0. A requester in the zone `isolated` gets -1, which is below every minimum.
 */
export function requesterReputation(trust: TrustStore, requester: NodeId): number {
  return trust.standing(requester).zone === 'isolated'
    ? -1
    : zeroIfNewcomerReputation(trust.reputation(requester))
}
