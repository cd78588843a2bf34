import type { Milliseconds } from '@askee/core'

/** Rates in Mbit/s. */
export interface LineInit {
  readonly down: number
  readonly up: number
  /** What the line adds to a round trip. */
  readonly roundTrip: Milliseconds
}

/** The headers of TCP, IP, Noise and yamux. */
const OVERHEAD = { bytes: 150, factor: 1.05 }

/** A machine's internet line. All its connections share one unlimited queue in each direction. No packet is lost. */
export class SimulatedLine {
  readonly init: LineInit
  readonly bytes = { up: 0, down: 0 }
  readonly #busyUntil = { up: 0, down: 0 }

  constructor(init: LineInit) {
    this.init = init
  }

  /** Queues a message, and returns the time until it has crossed the line. */
  transmit(direction: 'up' | 'down', bodyBytes: number, now: Milliseconds): Milliseconds {
    const bytes = OVERHEAD.bytes + OVERHEAD.factor * bodyBytes
    this.bytes[direction] += bytes
    this.#busyUntil[direction] =
      Math.max(now, this.#busyUntil[direction]) + bytes / (125 * this.init[direction])
    return Math.ceil(this.#busyUntil[direction] - now + this.init.roundTrip / 2)
  }
}
