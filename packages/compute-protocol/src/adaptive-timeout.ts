import { type Clock, errorCode, type Milliseconds } from '@askee/core'

/** The timeout grows to at most this multiple of its minimum. */
const MAX_FACTOR = 16
/** After a response, the timeout is this multiple of the time that the response took. */
const RESPONSE_FACTOR = 3

/**
 * The timeout of repeated requests to one peer. It doubles when a request times out, and follows the response time afterwards.
 * With a fixed timeout, a slow peer would handle every request again and again, and no response would ever be read.
 */
export class AdaptiveTimeout {
  readonly #clock: Clock
  readonly #minimum: Milliseconds
  #current: Milliseconds

  constructor(clock: Clock, minimum: Milliseconds) {
    this.#clock = clock
    this.#minimum = minimum
    this.#current = minimum
  }

  /** Calls `request` with the current timeout, and adjusts the timeout to the outcome. */
  async run<T>(request: (timeout: Milliseconds) => Promise<T>): Promise<T> {
    const timeout = this.#current
    const sentAt = this.#clock.monotonic()
    try {
      const response = await request(timeout)
      this.#set(RESPONSE_FACTOR * (this.#clock.monotonic() - sentAt))
      return response
    } catch (error) {
      if (errorCode(error) === 'mesh/timeout') this.#set(Math.max(this.#current, 2 * timeout))
      throw error
    }
  }

  #set(timeout: Milliseconds): void {
    this.#current = Math.ceil(Math.min(MAX_FACTOR * this.#minimum, Math.max(this.#minimum, timeout)))
  }
}
