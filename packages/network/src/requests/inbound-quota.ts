import type { NodeId } from '@askee/core'
import { GUARANTEED_INBOUND_BYTES, MAX_INBOUND_BYTES, MAX_PEER_INBOUND_BYTES } from '../defaults.ts'

/** Limits the bytes of requests being received or handled, per peer across its streams and in total. */
export class InboundQuota {
  readonly #held = new Map<NodeId, number>()
  #total = 0

  /**
   * Reserves bytes for a request and returns an idempotent release function, or undefined if the quota is exhausted.
   */
  take(peer: NodeId, bytes: number): (() => void) | undefined {
    const held = this.#held.get(peer) ?? 0
    if (held > 0 && held + bytes > MAX_PEER_INBOUND_BYTES) return undefined
    if (this.#total + bytes > MAX_INBOUND_BYTES && held + bytes > GUARANTEED_INBOUND_BYTES) return undefined
    this.#held.set(peer, held + bytes)
    this.#total += bytes
    let taken = true
    return () => {
      if (!taken) return
      taken = false
      const left = (this.#held.get(peer) ?? 0) - bytes
      if (left > 0) this.#held.set(peer, left)
      else this.#held.delete(peer)
      this.#total -= bytes
    }
  }
}
