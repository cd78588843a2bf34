import { createHash } from 'node:crypto'
import type { NodeId, Timers } from '@askee/core'
import type { PeerId } from '@libp2p/interface'
import type { KadDHT } from '@libp2p/kad-dht'
import { withDeadline } from './deadline.ts'
import { DHT_REPLICATION_FACTOR, DHT_TIMEOUT_MS } from './defaults.ts'
import { getRoutingTable, sendFindNode } from './dht-discovery.ts'

export interface PeerLookupComponents {
  readonly dht: KadDHT
  readonly timers: Timers
  readonly self: NodeId
}

/** Returns the nodes in the local routing table that are closest to `key`, nearest first. Sends no messages. */
export function getClosestInRoutingTable(
  { dht, self }: Omit<PeerLookupComponents, 'timers'>,
  key: Uint8Array,
  count: number,
): NodeId[] {
  return inTable(dht, key, count + 1)
    .map((peer) => peer.toString() as NodeId)
    .filter((id) => id !== self)
    .slice(0, count)
}

/**
 * Looks up the responsive nodes closest to `key`, nearest first. Distance is Kademlia's XOR of sha256(peer id) and sha256(key).
 * The lookup ends once the nearest `count` candidates have responded, whereas kad-dht's own lookup waits for twenty nodes.
 */
export async function findClosestPeers(
  { dht, timers, self }: PeerLookupComponents,
  key: Uint8Array,
  count: number,
  signal?: AbortSignal,
): Promise<NodeId[]> {
  const lookup = new Lookup(self, key, count)
  for (const peer of inTable(dht, key, DHT_REPLICATION_FACTOR)) lookup.add(peer)
  const done = new AbortController()
  const queryNext = async (limit: AbortSignal): Promise<void> => {
    if (lookup.isDone()) done.abort()
    if (limit.aborted) return
    await Promise.all(
      lookup.takePending().map(async (node) => {
        const closer = await sendFindNode(dht, node.peer, key, limit)
        node.state = closer === undefined ? 'failed' : 'answered'
        for (const peer of closer ?? []) lookup.add(peer)
        await queryNext(limit)
      }),
    )
  }
  try {
    await withDeadline(timers, DHT_TIMEOUT_MS, signal, async (limit) => {
      await queryNext(AbortSignal.any([limit, done.signal]))
      limit.throwIfAborted()
    })
  } catch (error) {
    signal?.throwIfAborted()
    // An attacker can list unresponsive nodes for free. Their timeout must not hide the nodes that responded.
    if (lookup.nearest().length === 0) throw error
  }
  return lookup.nearest()
}

function inTable(dht: KadDHT, key: Uint8Array, count: number): PeerId[] {
  return getRoutingTable(dht).closestPeers(sha256(key), { count })
}

interface Candidate {
  readonly peer: PeerId
  readonly distance: Buffer
  state: 'pending' | 'queried' | 'answered' | 'failed'
}

/** The candidates of one lookup and their states. */
class Lookup {
  readonly #self: NodeId
  readonly #target: Buffer
  readonly #count: number
  readonly #nodes = new Map<string, Candidate>()

  constructor(self: NodeId, key: Uint8Array, count: number) {
    this.#self = self
    this.#target = sha256(key)
    this.#count = count
  }

  add(peer: PeerId): void {
    const id = peer.toString()
    if (this.#nodes.has(id) || id === this.#self) return
    const distance = sha256(peer.toMultihash().bytes).map((byte, i) => byte ^ (this.#target[i] as number))
    this.#nodes.set(id, { peer, distance: Buffer.from(distance), state: 'pending' })
  }

  /** Returns the candidates to query next, and marks them as queried. */
  takePending(): Candidate[] {
    const takePending = this.#nearestLive().filter(({ state }) => state === 'pending')
    for (const node of takePending) node.state = 'queried'
    return takePending
  }

  isDone(): boolean {
    const nearest = this.#nearestLive()
    return nearest.length === this.#count && nearest.every(({ state }) => state === 'answered')
  }

  nearest(): NodeId[] {
    return this.#byDistance()
      .filter(({ state }) => state === 'answered')
      .slice(0, this.#count)
      .map(({ peer }) => peer.toString() as NodeId)
  }

  /** The nearest candidates that have not failed. */
  #nearestLive(): Candidate[] {
    return this.#byDistance()
      .filter(({ state }) => state !== 'failed')
      .slice(0, this.#count)
  }

  #byDistance(): Candidate[] {
    return [...this.#nodes.values()].sort((a, b) => Buffer.compare(a.distance, b.distance))
  }
}

function sha256(bytes: Uint8Array): Buffer {
  return createHash('sha256').update(bytes).digest()
}
