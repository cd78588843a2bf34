import { AskeeError, type Clock } from '@askee/core'
import type { GossipSub } from '@libp2p/gossipsub'
import type { Connection, PeerId } from '@libp2p/interface'
import { PUBLISH_SCORE } from './scoring.ts'

/** How long a pruned peer must wait before it grafts again. With gossipsub's minute, half of a hub's messages were grafts and prunes. */
export const PRUNE_BACKOFF_MS = 300_000
/** How long a peer outside the mesh receives all messages. A peer that lacks mesh peers grafts within 16 s of its backoff's end. */
const DEPENDENT_PEER_MS = PRUNE_BACKOFF_MS + 40_000

/** gossipsub internals that are not part of its public interface. */
interface GossipSubInternals {
  readonly topics?: ReadonlyMap<string, ReadonlySet<string>>
  /** For each topic, the peers that may not graft yet. */
  readonly backoff?: ReadonlyMap<string, Map<string, number>>
  getScore(peer: string): number
  selectPeersToForward?(topic: string, source?: string, excluded?: ReadonlySet<string>): Set<string>
  createOutboundStream?(peer: PeerId, connection: Connection): Promise<void>
}

/**
 * Patches gossipsub for a node with thousands of peers.
 * - Messages are also forwarded to peers that may depend on this node: new subscribers, and peers that were pruned from its
 *   mesh. The mesh has at most 12 peers, and the others may reach no other node. A peer that has enough mesh peers does not
 *   graft again, so it soon stops costing anything.
 * - Streams to new peers are opened concurrently. gossipsub opens one at a time, which takes a round trip for each.
 * @throws AskeeError `mesh/internal` if gossipsub's internals have changed
 */
export function patchGossipForCrowds(pubsub: GossipSub, clock: Clock): void {
  const internals = pubsub as unknown as GossipSubInternals
  const { topics, backoff } = internals
  const select = internals.selectPeersToForward?.bind(pubsub)
  const openStream = internals.createOutboundStream?.bind(pubsub)
  if (topics === undefined || backoff === undefined || select === undefined || openStream === undefined) {
    throw new AskeeError('mesh/internal', 'expected the forwarding of gossipsub, received another version')
  }

  /** When each dependent peer expires. The map is ordered by that time. */
  const dependents = new Map<string, number>()
  const addDependent = (peer: string): void => {
    dependents.delete(peer)
    dependents.set(peer, clock.monotonic() + DEPENDENT_PEER_MS)
  }
  pubsub.addEventListener('subscription-change', ({ detail }) => {
    addDependent(detail.peerId.toString())
    // A restarted peer has forgotten its backoff, and must not be penalized for grafting.
    for (const { topic } of detail.subscriptions) backoff.get(topic)?.delete(detail.peerId.toString())
  })
  pubsub.addEventListener('gossipsub:prune', ({ detail }) => {
    if (detail.direction === 'outbound') addDependent(detail.peerId)
  })
  pubsub.addEventListener('gossipsub:heartbeat', () => {
    for (const [peer, expires] of dependents) {
      if (expires > clock.monotonic()) break
      dependents.delete(peer)
    }
  })
  internals.selectPeersToForward = (topic, source, excluded) => {
    const selected = select(topic, source, excluded)
    const subscribers = topics.get(topic)
    for (const peer of dependents.keys()) {
      const needsMessage = subscribers?.has(peer) && peer !== source && !excluded?.has(peer)
      if (needsMessage && internals.getScore(peer) >= PUBLISH_SCORE) selected.add(peer)
    }
    return selected
  }

  const opening = new Set<string>()
  internals.createOutboundStream = async (peer, connection) => {
    const id = peer.toString()
    if (opening.has(id)) return
    opening.add(id)
    void openStream(peer, connection).finally(() => opening.delete(id))
  }
}
