import { AskeeError, type NodeId, sha256 } from '@askee/core'
import { MAX_RECORDS_PER_OWNER, MAX_STORED_RECORDS } from '../defaults.ts'

interface Slot {
  readonly owner: NodeId
  /** XOR distance of the record's key from this node. */
  readonly distance: Uint8Array
}

/**
 * Enforces the total and per-owner record limits by evicting the record whose key is farthest from this node. An owner
 * that floods this node with nearby keys hits its own limit, and so evicts only its own records.
 */
export class RecordQuota {
  readonly #self: NodeId
  readonly #point: Uint8Array
  readonly #slots = new Map<string, Slot>()
  readonly #counts = new Map<NodeId, number>()

  constructor(self: NodeId) {
    this.#self = self
    this.#point = sha256(self)
  }

  /**
   * Reserves a slot for the entry.
   * @returns the entry to evict, if any
   * @throws AskeeError `mesh/full` if the new entry itself is the farthest
   */
  take(entry: string, owner: NodeId, dhtKey: Uint8Array): string | undefined {
    if (this.#slots.has(entry)) return undefined
    const hash = sha256(dhtKey)
    const distance = hash.map((byte, i) => byte ^ (this.#point[i] as number))
    const ownerIsFull = owner !== this.#self && (this.#counts.get(owner) ?? 0) >= MAX_RECORDS_PER_OWNER
    let evicted: string | undefined
    if (ownerIsFull || this.#slots.size >= MAX_STORED_RECORDS) {
      evicted = this.#farther(distance, ownerIsFull ? owner : undefined)
      if (evicted === undefined)
        throw new AskeeError('mesh/full', 'no room: this computer holds entries with closer keys')
      this.release(evicted)
    }
    this.#slots.set(entry, { owner, distance })
    this.#counts.set(owner, (this.#counts.get(owner) ?? 0) + 1)
    return evicted
  }

  release(entry: string): void {
    const stored = this.#slots.get(entry)
    if (stored === undefined) return
    this.#slots.delete(entry)
    const left = (this.#counts.get(stored.owner) ?? 1) - 1
    if (left > 0) this.#counts.set(stored.owner, left)
    else this.#counts.delete(stored.owner)
  }

  /** Returns the farthest entry beyond `distance`, if any. If `owner` is given, only that owner's entries are considered. */
  #farther(distance: Uint8Array, owner: NodeId | undefined): string | undefined {
    let farthest: string | undefined
    let maxDistance = distance
    for (const [entry, stored] of this.#slots) {
      if (owner !== undefined && stored.owner !== owner) continue
      if (Buffer.compare(stored.distance, maxDistance) > 0) [farthest, maxDistance] = [entry, stored.distance]
    }
    return farthest
  }
}
