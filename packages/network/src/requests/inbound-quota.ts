import type { NodeId } from '@askee/core'
import {
  GUARANTEED_PEER_INBOUND_BYTES,
  MAX_PEER_INBOUND_BYTES,
  MAX_TOTAL_INBOUND_BYTES,
} from '../defaults.ts'

/** Limits the bytes of the requests being received or handled: for each peer across its streams, and for all peers together. */
export class InboundRequestQuota {
  readonly #reserved = new Map<NodeId, number>()
  #total = 0

  /** Reserves bytes for a request and returns an idempotent release function, or undefined if the quota is exhausted. */
  take(peer: NodeId, bytes: number): (() => void) | undefined {
    const reserved = this.#reserved.get(peer) ?? 0
    if (reserved > 0 && reserved + bytes > MAX_PEER_INBOUND_BYTES) return undefined
    if (this.#total + bytes > MAX_TOTAL_INBOUND_BYTES && reserved + bytes > GUARANTEED_PEER_INBOUND_BYTES)
      return undefined
    this.#reserved.set(peer, reserved + bytes)
    this.#total += bytes
    let taken = true
    return () => {
      if (!taken) return
      taken = false
      const left = (this.#reserved.get(peer) ?? 0) - bytes
      if (left > 0) this.#reserved.set(peer, left)
      else this.#reserved.delete(peer)
      this.#total -= bytes
    }
  }
}
