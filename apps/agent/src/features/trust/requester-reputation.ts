import type { NodeId } from '@askee/core'
import { provenReputation, type TrustStore } from '@askee/trust'

/**
 * The value that a consent's minimum reputation is compared with. A requester earns reputation only by computing for others, so it is
 * usually 0. An isolated requester gets -1, which no consent covers.
 */
export function requesterReputation(trust: TrustStore, requester: NodeId): number {
  return trust.standing(requester).zone === 'isolated' ? -1 : provenReputation(trust.reputation(requester))
}
