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
 * lowest priority, so a flood of made-up ids evicts no peer that this node has dialled.
 */
export class PeerEvictionTracker {
  readonly #self: string
  readonly #priorities = new Map<string, PeerEvictionPriority>()

  constructor(self: NodeId) {
    this.#self = peerDatastoreKey(peerIdFromString(self))
  }

  /** Adds an entry. Returns the lowest-priority entry if one must be evicted. */
  add(entry: string): string | undefined {
    if (entry === this.#self || this.#priorities.has(entry)) return undefined
    this.#priorities.set(entry, LOWEST_PRIORITY)
    if (this.#priorities.size <= MAX_STORED_PEERS) return undefined
    const weakest = this.#weakest(entry)
    this.#priorities.delete(weakest)
    return weakest
  }

  forget(entry: string): void {
    this.#priorities.delete(entry)
  }

  /** Protects the peer from eviction. Does nothing if the peer has no entry. */
  pin(peer: PeerId): void {
    this.update(peerDatastoreKey(peer), { kept: true })
  }

  /** Records a successful dial at `now` (Unix ms). */
  reached(peer: PeerId, now: number): void {
    this.update(peerDatastoreKey(peer), { reached: now })
  }

  priority(entry: string): PeerEvictionPriority {
    return this.#priorities.get(entry) ?? LOWEST_PRIORITY
  }

  /** Returns the entries in three groups: pinned peers, peers that were dialled before, and peers only advertised by others. */
  entries(): { kept: string[]; reached: string[]; advertised: string[] } {
    const lists = { kept: [] as string[], reached: [] as string[], advertised: [] as string[] }
    for (const [entry, { kept, reached }] of this.#priorities) {
      if (kept) lists.kept.push(entry)
      else lists[reached > 0 ? 'reached' : 'advertised'].push(entry)
    }
    return lists
  }

  update(entry: string, change: Partial<PeerEvictionPriority>): void {
    const current = this.#priorities.get(entry)
    if (current !== undefined) this.#priorities.set(entry, { ...current, ...change })
  }

  /** Returns the entry to evict: the oldest with the lowest priority, excluding `newcomer`. */
  #weakest(newcomer: string): string {
    let weakest = newcomer
    let lowest: PeerEvictionPriority = { kept: true, reached: Number.POSITIVE_INFINITY }
    for (const [entry, priority] of this.#priorities) {
      if (entry !== newcomer && isLess(priority, lowest)) [weakest, lowest] = [entry, priority]
    }
    return weakest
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

function isLess(a: PeerEvictionPriority, b: PeerEvictionPriority): boolean {
  return a.kept === b.kept ? a.reached < b.reached : b.kept
}
