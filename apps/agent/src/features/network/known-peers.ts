import type { Requester } from '@askee/compute'
import type { ConsentRegistry } from '@askee/consent'
import { BoundedMap, type NodeId } from '@askee/core'

/** How many workers are remembered as known peers. Beyond that, the worker whose last task is the oldest is forgotten. */
const MAX_WORKERS = 4096

/**
 * Tracks the peers that hold a live consent of this node or were assigned a task by it. When capacity is short, these peers
 * have priority, because an attacker can create any number of unknown peer IDs at no cost.
 */
export interface KnownPeers {
  /** Whether the peer holds a live consent of this node's user. */
  isAdmitted(peer: NodeId): boolean
  /**
   * Whether the peer holds a live consent of this node's user, or was assigned a task since this agent started. This is a
   * weaker sign of trust than `isAdmitted`, because any peer can volunteer for a task.
   */
  isKnown(peer: NodeId): boolean
  /** From now on, records each worker to which the requester assigns a task. */
  observe(requester: Pick<Requester, 'onEvent'>): void
}

export function createKnownPeers(consents: Pick<ConsentRegistry, 'hasLiveConsent'>): KnownPeers {
  const workers = new BoundedMap<NodeId, true>(MAX_WORKERS)
  const isAdmitted = (peer: NodeId): boolean => consents.hasLiveConsent(peer)
  return {
    isAdmitted,
    isKnown: (peer) => workers.has(peer) || isAdmitted(peer),
    observe(requester) {
      requester.onEvent((event) => {
        if (event.type === 'assigned') workers.set(event.node, true)
      })
    },
  }
}
