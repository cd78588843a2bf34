import type { NodeId } from '@askee/core'
import type { PeerId } from '@libp2p/interface'
import { peerIdFromCID, peerIdFromString } from '@libp2p/peer-id'
import { CID } from 'multiformats/cid'
import { MAX_STORED_PEERS } from './defaults.ts'

export const PEER_DATASTORE_PREFIX = '/peers/'

/** Eviction priority of a peer store entry. */
export interface PeerEvictionPriority {
  /** Whether the peer is pinned, because it was dialled explicitly by address. */
  readonly kept: boolean
  /** Time of the last successful outbound dial (Unix ms), or 0 if there was none. */
  readonly reached: number
}

const LOWEST_PRIORITY: PeerEvictionPriority = { kept: false, reached: 0 }

/**
 * Tracks the eviction priority of every peer store entry, by datastore key. Peers that were only advertised by others have the
 * lowest priority, so a flood of made-up ids evicts no peer that this node has dialled. Connected peers are neither
 * evicted nor counted, because libp2p needs a peer's entry to notify the services when the peer disconnects.
 */
export class PeerEvictionTracker {
  readonly #self: string
  readonly #priorities = new Map<string, PeerEvictionPriority>()
  readonly #connected = new Set<string>()
  /** The entries that count against the limit, by priority. Each set is in eviction order. */
  readonly #groups = { advertised: new Set<string>(), reached: new Set<string>(), kept: new Set<string>() }

  constructor(self: NodeId) {
    this.#self = peerDatastoreKey(peerIdFromString(self))
  }

  /** Adds an entry. Returns the entries that must be evicted, which are the oldest of the lowest priority. */
  add(entry: string): string[] {
    if (entry === this.#self || this.#priorities.has(entry)) return []
    const { advertised, reached, kept } = this.#groups
    const evicted: string[] = []
    while (advertised.size + reached.size + kept.size >= MAX_STORED_PEERS) {
      const [weakest] = advertised.size > 0 ? advertised : reached.size > 0 ? reached : kept
      this.forget(weakest as string)
      evicted.push(weakest as string)
    }
    this.#set(entry, LOWEST_PRIORITY)
    return evicted
  }

  /** The number of entries. */
  get size(): number {
    return this.#priorities.size
  }

  forget(entry: string): void {
    this.#priorities.delete(entry)
    for (const group of Object.values(this.#groups)) group.delete(entry)
  }

  setConnected(entry: string, isConnected: boolean): void {
    if (isConnected) this.#connected.add(entry)
    else this.#connected.delete(entry)
    this.update(entry, {})
  }

  /** Protects the peer from eviction. */
  pin(peer: PeerId): void {
    const entry = peerDatastoreKey(peer)
    this.#set(entry, { ...this.priority(entry), kept: true })
  }

  /** Records a successful dial at `now` (Unix ms). */
  reached(peer: PeerId, now: number): void {
    this.update(peerDatastoreKey(peer), { reached: now })
  }

  priority(entry: string): PeerEvictionPriority {
    return this.#priorities.get(entry) ?? LOWEST_PRIORITY
  }

  /** Returns the disconnected peers that are pinned, that were dialled before, or that were only advertised by others. */
  disconnected(group: 'kept' | 'reached' | 'advertised'): string[] {
    return [...this.#groups[group]]
  }

  update(entry: string, change: Partial<PeerEvictionPriority>): void {
    const current = this.#priorities.get(entry)
    if (current !== undefined) this.#set(entry, { ...current, ...change })
  }

  #set(entry: string, priority: PeerEvictionPriority): void {
    this.#priorities.set(entry, priority)
    for (const group of Object.values(this.#groups)) group.delete(entry)
    if (this.#connected.has(entry)) return
    this.#groups[priority.kept ? 'kept' : priority.reached > 0 ? 'reached' : 'advertised'].add(entry)
  }
}

/** Returns the datastore key of a peer's entry. */
export function peerDatastoreKey(peer: PeerId): string {
  return `${PEER_DATASTORE_PREFIX}${peer.toCID()}`
}

/** Decodes the peer id from a datastore key, which is relatively slow. */
export function peerIdFromDatastoreKey(entry: string): PeerId {
  return peerIdFromCID(CID.parse(entry.slice(PEER_DATASTORE_PREFIX.length)))
}
