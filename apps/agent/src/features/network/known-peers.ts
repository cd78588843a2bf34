import type { Requester } from '@askee/compute'
import type { ConsentRegistry } from '@askee/consent'
import { BoundedMap, type NodeId } from '@askee/core'

/** Maximum volunteers tracked, several times the most that a node can connect. The least recently active is forgotten first. */
const MAX_VOLUNTEERS = 100_000

/**
 * Tracks the peers that hold a live consent of this node or have offered to work for it. When capacity is short, these peers
 * have priority, because an attacker can create any number of unknown peer IDs at no cost.
 */
export interface KnownPeers {
  /** Whether the peer holds a live consent of this node's user. */
  isAdmitted(peer: NodeId): boolean
  /**
   * Whether the peer holds a live consent of this node's user, or has made a verified offer to this node. This is a
   * weaker sign of trust than `isAdmitted`, because any peer can volunteer for a task.
   */
  isKnown(peer: NodeId): boolean
  /** Records a volunteer, for example one that worked for this node before a restart. */
  addVolunteer(peer: NodeId): void
  /** From now on, records each volunteer that makes an offer or is assigned a task. */
  observe(requester: Pick<Requester, 'onEvent'>): void
}

export function createKnownPeers(consents: Pick<ConsentRegistry, 'hasLiveConsent'>): KnownPeers {
  const volunteers = new BoundedMap<NodeId, true>(MAX_VOLUNTEERS)
  const addVolunteer = (peer: NodeId): void => void volunteers.set(peer, true)
  const isAdmitted = (peer: NodeId): boolean => consents.hasLiveConsent(peer)
  return {
    isAdmitted,
    isKnown: (peer) => volunteers.has(peer) || isAdmitted(peer),
    addVolunteer,
    observe(requester) {
      requester.onEvent((event) => {
        if (event.type === 'offer' || event.type === 'assigned') addVolunteer(event.node)
      })
    },
  }
}
