import type { Requester } from '@askee/compute'
import type { ConsentRegistry } from '@askee/consent'
import type { NodeId } from '@askee/core'

/** Workers that are remembered. The one that has had no task for longest makes room. */
const MAX_WORKERS = 4096

/** The peers that this node has business with. When places are short they come before strangers, whose names cost nothing. */
export interface KnownPeers {
  /** The owner let this peer in: it holds a live consent. */
  isAdmitted(peer: NodeId): boolean
  /** The peer is admitted, or was given work since this node started. Anybody can take an offer. */
  isKnown(peer: NodeId): boolean
  /** From now on, records each worker to which the requester assigns a task. */
  observe(requester: Pick<Requester, 'onEvent'>): void
}

export function createKnownPeers(consents: Pick<ConsentRegistry, 'hasLiveConsent'>): KnownPeers {
  const workers = new Set<NodeId>()
  const isAdmitted = (peer: NodeId): boolean => consents.hasLiveConsent(peer)
  return {
    isAdmitted,
    isKnown: (peer) => workers.has(peer) || isAdmitted(peer),
    observe(requester) {
      requester.onEvent((event) => {
        if (event.type !== 'assigned') return
        workers.delete(event.node)
        workers.add(event.node)
        if (workers.size > MAX_WORKERS) workers.delete(workers.values().next().value as NodeId)
      })
    },
  }
}
