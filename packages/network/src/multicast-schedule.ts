import type { Clock, Milliseconds, Timers } from '@askee/core'
import { SECOND } from '@askee/core/units'
import { MAX_MDNS_QUERY_INTERVAL_MS } from './defaults.ts'

const FIRST_INTERVAL_MS = SECOND
/** Minimum interval between the queries of a user who is searching for a computer. */
const SEARCH_INTERVAL_MS = 5 * SECOND

/**
 * Decides when to send mDNS queries: often at first, and then ever more rarely (RFC 6762, section 5.2). A node answers its own queries
 * too, so its neighbors learn of it as soon as it starts or moves.
 */
export class MulticastSchedule {
  readonly #timers: Timers
  readonly #clock: Clock
  #query: ((isSearch: boolean) => void) | undefined
  #cancel: () => void = () => {}
  #queriedAt = Number.NEGATIVE_INFINITY

  constructor(timers: Timers, clock: Clock) {
    this.#timers = timers
    this.#clock = clock
  }

  /** Schedules the queries that follow the first one. */
  start(query: (isSearch: boolean) => void): void {
    this.#query = query
    this.restart()
  }

  stop(): void {
    this.#query = undefined
    this.#cancel()
  }

  /** Begins again with short intervals, for another network. */
  restart(): void {
    if (this.#query !== undefined) this.#schedule(FIRST_INTERVAL_MS)
  }

  queryNow(): void {
    if (this.#clock.monotonic() - this.#queriedAt >= SEARCH_INTERVAL_MS) this.#send(true)
  }

  #send(isSearch: boolean): void {
    this.#queriedAt = this.#clock.monotonic()
    this.#query?.(isSearch)
  }

  #schedule(interval: Milliseconds): void {
    this.#cancel()
    this.#cancel = this.#timers.after(interval, () => {
      this.#send(false)
      this.#schedule(Math.min(2 * interval, MAX_MDNS_QUERY_INTERVAL_MS))
    })
  }
}
