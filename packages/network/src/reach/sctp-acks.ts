import type { Milliseconds, Timers } from '@askee/core'

/** The DTLS handshake takes one or two round trips. If it outlasts this, the peer is distant. */
const DISTANT_HANDSHAKE: Milliseconds = 200

/**
 * Makes WebRTC connections to distant peers acknowledge each packet at once.
 *
 * usrsctp takes a packet for lost once it is a few milliseconds later than the mean round trip, so an acknowledgment that is delayed
 * by the usual 20 ms halves its window. The window regains one packet in each round trip, which takes a minute across an ocean. Near
 * peers recover quickly, and twice the acknowledgments would fill the uplink of DSL.
 *
 * The setting is global, and a connection copies it at the end of its DTLS handshake. It is therefore on while a slow handshake runs.
 */
export class SctpAckPolicy {
  readonly #timers: Timers
  readonly #configure: (settings: { delayedSackTime?: number }) => void
  /** Cancels the timer of each running handshake. */
  readonly #handshakes = new Map<object, () => void>()
  readonly #slow = new Set<object>()

  constructor(timers: Timers, configure: (settings: { delayedSackTime?: number }) => void) {
    this.#timers = timers
    this.#configure = configure
  }

  beginHandshake(connection: object): void {
    if (this.#handshakes.has(connection)) return
    const cancel = this.#timers.after(DISTANT_HANDSHAKE, () => {
      this.#slow.add(connection)
      this.#configure({ delayedSackTime: 0 })
    })
    this.#handshakes.set(connection, cancel)
  }

  endHandshake(connection: object): void {
    this.#handshakes.get(connection)?.()
    this.#handshakes.delete(connection)
    if (this.#slow.delete(connection) && this.#slow.size === 0) this.#configure({})
  }
}
