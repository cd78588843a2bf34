import { AskeeError, type Clock } from '@askee/core'
import type { GossipSub } from '@libp2p/gossipsub'
import type { Connection, PeerId } from '@libp2p/interface'
import { PUBLISH_SCORE } from '../scoring.ts'

/** How long a pruned peer must wait before it grafts again. With gossipsub's minute, half of a hub's messages were grafts and prunes. */
export const PRUNE_BACKOFF_MS = 300_000
/** How long a peer outside the mesh receives all messages. A peer that lacks mesh peers grafts within 16 s of its backoff's end. */
const DEPENDENT_PEER_MS = PRUNE_BACKOFF_MS + 40_000
/** Subscribers per topic among which one heartbeat chooses its dozen mesh and gossip peers. */
const HEARTBEAT_SAMPLE = 100

/** gossipsub internals that are not part of its public interface. */
interface GossipSubInternals {
  topics?: ReadonlyMap<string, ReadonlySet<string>>
  heartbeat?(): Promise<void>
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
 * - A heartbeat examines a part of the subscribers, in turn. gossipsub shuffles and scores all of them every second.
 * @throws AskeeError `mesh/internal` if gossipsub's internals have changed
 */
export function patchGossipForCrowds(pubsub: GossipSub, clock: Clock): void {
  const internals = pubsub as unknown as GossipSubInternals
  const { topics, backoff } = internals
  const select = internals.selectPeersToForward?.bind(pubsub)
  const openStream = internals.createOutboundStream?.bind(pubsub)
  const heartbeat = internals.heartbeat?.bind(pubsub)
  if (!topics || !backoff || !select || !openStream || !heartbeat) {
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

  const sample = createSampler(HEARTBEAT_SAMPLE)
  internals.heartbeat = () => {
    internals.topics = new Map([...topics].map(([topic, subscribers]) => [topic, sample(subscribers)]))
    // The heartbeat reads the subscribers before its first `await`.
    const finished = heartbeat()
    internals.topics = topics
    return finished
  }
}

/** Returns a function that takes `size` members of a set, and continues after them on its next call. */
function createSampler(size: number): (set: ReadonlySet<string>) => ReadonlySet<string> {
  const cursors = new WeakMap<ReadonlySet<string>, Iterator<string>>()
  return (set) => {
    if (set.size <= size) return set
    const sample = new Set<string>()
    while (sample.size < size) {
      const next = cursors.get(set)?.next()
      if (next === undefined || next.done) cursors.set(set, set.values())
      else sample.add(next.value)
    }
    return sample
  }
}
