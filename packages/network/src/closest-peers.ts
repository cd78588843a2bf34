import { type Mesh, type NodeId, sha256 } from '@askee/core'
import type { PeerId } from '@libp2p/interface'
import type { KadDHT } from '@libp2p/kad-dht'
import { withDeadline } from './deadline.ts'
import { DHT_REPLICATION_FACTOR, DHT_TIMEOUT_MS } from './defaults.ts'
import type { MeshParts } from './parts.ts'
import { getRoutingTable, sendFindNode } from './patches/dht-discovery.ts'

interface Candidate {
  readonly peer: PeerId
  readonly distance: Uint8Array
  state: 'pending' | 'queried' | 'answered' | 'failed'
}

/**
 * Finds the nodes closest to a key, nearest first. Distance is Kademlia's XOR of sha256(peer id) and sha256(key). A lookup ends
 * once the nearest `count` candidates have responded, whereas kad-dht's own lookup waits for twenty nodes.
 */
export function createPeerLookup(
  dht: KadDHT,
  { identity, timers }: MeshParts<'identity' | 'timers'>,
): Pick<Mesh, 'closestKnown' | 'closestPeers'> {
  const inTable = (key: Uint8Array, count: number) =>
    getRoutingTable(dht).closestPeers(sha256(key), { count })
  return {
    closestKnown: (key, count) =>
      inTable(key, count + 1)
        .map((peer) => peer.toString() as NodeId)
        .filter((id) => id !== identity.id)
        .slice(0, count),

    async closestPeers(key, count, { signal } = {}) {
      const target = sha256(key)
      const candidates = new Map<string, Candidate>()
      const add = (peer: PeerId): void => {
        const id = peer.toString()
        if (candidates.has(id) || id === identity.id) return
        const distance = sha256(peer.toMultihash().bytes).map((byte, i) => byte ^ (target[i] as number))
        candidates.set(id, { peer, distance, state: 'pending' })
      }
      const nearest = (matches: (candidate: Candidate) => boolean): Candidate[] =>
        [...candidates.values()]
          .filter(matches)
          .sort((a, b) => Buffer.compare(a.distance, b.distance))
          .slice(0, count)
      const hasAnswered = ({ state }: Candidate): boolean => state === 'answered'
      const done = new AbortController()
      const queryNext = async (limit: AbortSignal): Promise<void> => {
        const live = nearest(({ state }) => state !== 'failed')
        if (live.length === count && live.every(hasAnswered)) done.abort()
        if (limit.aborted) return
        const pending = live.filter(({ state }) => state === 'pending')
        await Promise.all(
          pending.map(async (node) => {
            node.state = 'queried'
            const closer = await sendFindNode(dht, node.peer, key, limit)
            node.state = closer === undefined ? 'failed' : 'answered'
            for (const peer of closer ?? []) add(peer)
            await queryNext(limit)
          }),
        )
      }
      for (const peer of inTable(key, DHT_REPLICATION_FACTOR)) add(peer)
      try {
        await withDeadline(timers, DHT_TIMEOUT_MS, signal, async (limit) => {
          await queryNext(AbortSignal.any([limit, done.signal]))
          limit.throwIfAborted()
        })
      } catch (error) {
        signal?.throwIfAborted()
        // An attacker can list unresponsive nodes for free. Their timeout must not hide the nodes that responded.
        if (nearest(hasAnswered).length === 0) throw error
      }
      return nearest(hasAnswered).map(({ peer }) => peer.toString() as NodeId)
    },
  }
}
