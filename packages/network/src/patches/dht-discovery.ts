import { AskeeError, type Mesh, type Random, shuffled, type Timers } from '@askee/core'
import type { PeerId, PeerInfo } from '@libp2p/interface'
import { type KadDHT, MessageType, type QueryEvent } from '@libp2p/kad-dht'
import { withDeadline } from '../deadline.ts'
import { DHT_MESSAGE_TIMEOUT_MS, DHT_NEIGHBORS, DHT_REPLICATION_FACTOR } from '../defaults.ts'
import type { MeshParts } from '../parts.ts'

const KEY_BYTES = 32
/** Maximum addresses accepted for each peer in a DHT response. An honest node has only a few: IPv4 and IPv6 for each network. */
export const MAX_ADDRESSES_PER_PEER = 8
/** The `path` argument that kad-dht requires, filled in for a lookup that sends a single message. */
const SINGLE_PATH = { index: 0, queued: 0, running: 1, total: 1 }

interface DhtResponse {
  closer: unknown[]
  providers: unknown[]
}

/** kad-dht internals that are not part of its public interface. */
interface DhtNetwork {
  sendRequest(
    to: PeerId,
    message: { type: MessageType; key: Uint8Array },
    options: { path: typeof SINGLE_PATH; signal: AbortSignal },
  ): AsyncGenerator<QueryEvent>
  _writeReadMessage(...args: unknown[]): Promise<DhtResponse>
  safeDispatchEvent(type: string, init: { detail: unknown }): boolean
}

/**
 * Truncates each DHT response to one Kademlia bucket of peers, with a few addresses each. Otherwise kad-dht would query and store
 * every peer in a response, even megabytes of fake ones. The function patches kad-dht's internals. If the patch no longer fits,
 * start-up fails, so that the node never runs unprotected.
 * @param isConnected whether a listed peer is connected. Such a peer reports its own addresses, so they are not stored again
 * @throws AskeeError `mesh/internal` if kad-dht's internals have changed
 */
export function limitAdvertisedPeers(
  dht: KadDHT,
  isConnected: (peer: PeerId) => boolean = () => false,
): void {
  const network = networkOf(dht)
  const read = network._writeReadMessage?.bind(network)
  const dispatch = network.safeDispatchEvent?.bind(network)
  if (read === undefined || dispatch === undefined) {
    throw new AskeeError('mesh/internal', 'expected the network of kad-dht, received another version')
  }
  network._writeReadMessage = async (...args) => {
    const answer = await read(...args)
    return { ...answer, closer: answer.closer.slice(0, DHT_REPLICATION_FACTOR), providers: [] }
  }
  let emitted = 0
  network.safeDispatchEvent = (type, init) => {
    // Askee looks up no providers, so nothing is stored about them.
    if (type === 'provider') return false
    if (type !== 'peer') return dispatch(type, init)
    // kad-dht emits all peers of one response synchronously, before returning it.
    if (emitted === 0) queueMicrotask(() => (emitted = 0))
    if (++emitted > DHT_REPLICATION_FACTOR) return false
    const peer = init.detail as PeerInfo
    if (isConnected(peer.id)) return false
    return dispatch(type, {
      detail: { ...peer, multiaddrs: peer.multiaddrs.slice(0, MAX_ADDRESSES_PER_PEER) },
    })
  }
}

/** Returns a function that finds more peers. Until it has succeeded once, it also looks up this node's own id, to join the DHT. */
export function createPeerDiscovery(
  dht: KadDHT,
  { closestPeers }: Pick<Mesh, 'closestPeers'>,
  parts: MeshParts<'libp2p' | 'random' | 'timers'>,
): () => Promise<void> {
  const { libp2p } = parts
  let hasJoined = false
  return async () => {
    await discoverPeers(dht, libp2p.getPeers(), parts)
    if (hasJoined) return
    // The lookup can take long, and must not delay redialling.
    closestPeers(libp2p.peerId.toMultihash().bytes, DHT_NEIGHBORS).then(
      (found) => (hasJoined = found.length > 0),
      () => {},
    )
  }
}

/**
 * Asks a random connected peer for the nodes closest to a random key, so that different nodes discover different peers.
 * This costs one message, whereas a full lookup would dial across the network. kad-dht stores the returned peers
 * without dialling them.
 */
export async function discoverPeers(
  dht: KadDHT,
  connected: readonly PeerId[],
  { random, timers }: { readonly random: Random; readonly timers: Timers },
): Promise<void> {
  const [asked] = shuffled(connected, random)
  if (asked === undefined) return
  await withDeadline(timers, DHT_MESSAGE_TIMEOUT_MS, undefined, (signal) =>
    sendFindNode(dht, asked, random.bytes(KEY_BYTES), signal),
  )
}

/** Sends one FIND_NODE message. Returns undefined if the peer does not respond. */
export async function sendFindNode(
  dht: KadDHT,
  to: PeerId,
  key: Uint8Array,
  signal: AbortSignal,
): Promise<PeerInfo[] | undefined> {
  const message = { type: MessageType.FIND_NODE, key }
  for await (const event of networkOf(dht).sendRequest(to, message, { path: SINGLE_PATH, signal })) {
    if (event.name === 'PEER_RESPONSE') return event.closer
  }
  return undefined
}

interface DhtTable {
  /** Returns the closest peers in the routing table. @param key the SHA-256 of the lookup key */
  closestPeers(key: Uint8Array, options: { count: number }): PeerId[]
  remove(peer: PeerId): Promise<void>
}

/** Returns kad-dht's routing table, which is not part of its public interface. */
export function getRoutingTable(dht: KadDHT): DhtTable {
  return (dht as unknown as { routingTable: DhtTable }).routingTable
}

function networkOf(dht: KadDHT): DhtNetwork {
  return (dht as unknown as { network: DhtNetwork }).network
}
