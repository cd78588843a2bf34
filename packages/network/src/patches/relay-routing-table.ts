/** A relay's routing table must list all its peers, because a lookup finds a node behind a router only there. */
import type { PeerId } from '@libp2p/interface'
import { type KadDHT, type KadDHTComponents, type KadDHTInit, kadDHT } from '@libp2p/kad-dht'
import { DHT_REPLICATION_FACTOR } from '../defaults.ts'

/** Maximum depth of the table's trie. It grows only with its peers. kad-dht's default of 6 holds at most 1,280. */
const PREFIX_LENGTH = 32

interface Contact {
  readonly kadId: Uint8Array
  readonly peerId: PeerId
}

type Bucket = { readonly peers: readonly Contact[] } | { readonly left: Bucket; readonly right: Bucket }

/** kad-dht internals that are not part of its public interface. */
interface RoutingTable {
  readonly kb: { readonly root: Bucket }
  closestPeers(key: Uint8Array, options?: { count?: number; exclude?: readonly PeerId[] }): PeerId[]
}

/** Creates a relay's DHT service. */
export function relayDht(init: KadDHTInit, maxConnections: number): (components: KadDHTComponents) => KadDHT {
  const create = kadDHT({
    ...init,
    prefixLength: PREFIX_LENGTH,
    // After a restart, all peers arrive at once. kad-dht loses peers if two insertions split the same bucket concurrently.
    routingTableUpdateQueueConcurrency: 1,
    routingTableUpdateMaxQueueSize: 2 * maxConnections,
  })
  return (components) => {
    const dht = create(components)
    const table = (dht as unknown as { routingTable: RoutingTable }).routingTable
    // kad-dht scans the whole table for each message.
    table.closestPeers = (key, { count = DHT_REPLICATION_FACTOR, exclude = [] } = {}) =>
      listByDistance(table.kb.root, key, 0)
        .filter((peer) => !exclude.some((other) => other.equals(peer)))
        .take(count)
        .toArray()
    return dht
  }
}

/** Yields a trie's peers by their XOR distance from the key, nearest first. */
function* listByDistance(bucket: Bucket, key: Uint8Array, depth: number): Generator<PeerId> {
  if ('peers' in bucket) {
    yield* bucket.peers
      .map(({ peerId, kadId }) => ({ peerId, distance: kadId.map((byte, i) => byte ^ (key[i] as number)) }))
      .sort((a, b) => Buffer.compare(a.distance, b.distance))
      .map(({ peerId }) => peerId)
    return
  }
  const isRight = ((key[depth >> 3] as number) << (depth & 7)) & 0x80
  yield* listByDistance(isRight ? bucket.right : bucket.left, key, depth + 1)
  yield* listByDistance(isRight ? bucket.left : bucket.right, key, depth + 1)
}
