import type { NodeId } from '@askee/core'
import { earnedReputation, type TrustStore } from '@askee/trust'

/**
 * Returns the requester's reputation, which must reach a consent's minimum. It is earned only by computing for others,
 * so it is usually 0. An isolated requester gets -1, which is below every minimum.
 */
export function requesterReputation(trust: TrustStore, requester: NodeId): number {
  return trust.standing(requester).zone === 'isolated' ? -1 : earnedReputation(trust.reputation(requester))
}
