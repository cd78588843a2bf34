import { type Mesh, type NodeId, sha256 } from '@askee/core'
import type { PeerId, PeerInfo } from '@libp2p/interface'
import type { KadDHT } from '@libp2p/kad-dht'
import { withDeadline } from './deadline.ts'
import {
  DHT_REPLICATION_FACTOR,
  DHT_STEP_TIMEOUT_MS,
  DHT_TIMEOUT_MS,
  MAX_DEPARTED_DHT_PEERS,
} from './defaults.ts'
import { withDialDeadline } from './dial-deadline.ts'
import type { TrustedAddresses } from './gater.ts'
import type { MeshParts } from './parts.ts'
import { getRoutingTable, MAX_ADDRESSES_PER_PEER, sendFindNode } from './patches/dht-discovery.ts'
import { isDirect, sharePrivateRange } from './reach/addresses.ts'
import { readAddresses } from './reach/stored-addresses.ts'

interface Components extends MeshParts<'identity' | 'libp2p' | 'clock' | 'timers'> {
  readonly trusted: TrustedAddresses
}

interface Candidate {
  readonly peer: PeerId
  readonly distance: Uint8Array
  state: 'pending' | 'queried' | 'answered' | 'failed'
}

/**
 * Finds the nodes closest to a key, nearest first. Distance is Kademlia's XOR of sha256(peer id) and sha256(key). A lookup ends
 * once the nearest `count` candidates have responded, whereas kad-dht's own lookup waits for twenty nodes.
 *
 * A node behind a router is found through its relay, whose routing table lists it. Such a node is asked for no further peers: the
 * relay knows them all. Accepting a connection is its response, and the caller's request then uses that connection.
 */
export function createPeerLookup(
  dht: KadDHT,
  components: Components,
): Pick<Mesh, 'closestKnown' | 'closestPeers'> {
  const { identity, timers } = components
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
            if (closer !== undefined) await storeLocalAddresses(components, node.peer, closer)
            const isAlive = closer !== undefined || (await connectByRelay(components, node.peer, limit))
            node.state = isAlive ? 'answered' : 'failed'
            for (const { id } of closer ?? []) add(id)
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

/** Accepts the private addresses that a peer in the same private range has listed. That finds neighbors where multicast is blocked. */
async function storeLocalAddresses(
  { libp2p, trusted }: Components,
  responder: PeerId,
  listed: readonly PeerInfo[],
): Promise<void> {
  // Behind a TCP proxy, any peer's inbound connection looks local.
  const dialed = libp2p.getConnections(responder).filter(({ direction }) => direction === 'outbound')
  for (const { id, multiaddrs } of listed) {
    const local = multiaddrs
      .slice(0, MAX_ADDRESSES_PER_PEER)
      .filter((address) => !trusted.allows(address, `${id}`))
      .filter((address) => dialed.some(({ remoteAddr }) => sharePrivateRange(address, remoteAddr)))
    if (local.length === 0 || id.equals(libp2p.peerId)) continue
    for (const address of local) trusted.addHost(id, address)
    await libp2p.peerStore.merge(id, { multiaddrs: local }).catch(() => undefined)
  }
}

/** Returns whether a peer that has not answered a query is connected through a relay, or can be. */
async function connectByRelay(components: Components, peer: PeerId, signal: AbortSignal): Promise<boolean> {
  const { libp2p } = components
  const connections = libp2p.getConnections(peer)
  if (connections.length > 0) return !connections.some(isDirect)
  const { relayed } = await readAddresses(libp2p, peer)
  if (relayed.length === 0) return false
  return withDialDeadline(
    components,
    (options) => libp2p.dial(relayed, options),
    { signal },
    DHT_STEP_TIMEOUT_MS,
  ).then(
    () => true,
    () => false,
  )
}

/**
 * Removes a peer without a direct address from the routing table when it disconnects. A relay would list volunteers who left long
 * ago. Of the other peers, only those that left last stay, because a relay's table has no limit of its own.
 */
export function dropDepartedPeers(dht: KadDHT, { libp2p }: MeshParts<'libp2p'>): void {
  const table = getRoutingTable(dht)
  /** The disconnected peers that have a direct address, oldest first. */
  const departed = new Map<string, PeerId>()
  const remove = async (peer: PeerId): Promise<void> => {
    departed.delete(`${peer}`)
    if (libp2p.getConnections(peer).length === 0) await table.remove(peer)
  }
  const forget = async (peer: PeerId): Promise<void> => {
    const { direct } = await readAddresses(libp2p, peer)
    if (direct.length === 0) return remove(peer)
    departed.delete(`${peer}`)
    const [oldest = peer] = departed.set(`${peer}`, peer).values()
    if (departed.size > MAX_DEPARTED_DHT_PEERS) await remove(oldest)
  }
  libp2p.addEventListener('peer:disconnect', ({ detail }) => void forget(detail).catch(() => undefined))
}
