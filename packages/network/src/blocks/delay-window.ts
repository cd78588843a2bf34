import type { Milliseconds, Timestamp } from '@askee/core'
import { KIB, MIB, MINUTE } from '@askee/core/units'
import { BLOCK_CHUNK_BYTES } from '../defaults.ts'

export interface WindowProfile {
  /** The queueing delay that a transfer may add. */
  readonly target: Milliseconds
  readonly minPiece: number
  readonly minWindow: number
  readonly initialWindow: number
}

/** The target is well below what LEDBAT (RFC 6817) allows, because it applies to the least delayed piece. */
export const PIECE_WINDOW: WindowProfile = {
  target: 25,
  minPiece: 2 * KIB,
  minWindow: 4 * KIB,
  initialWindow: 32 * KIB,
}

const MAX_WINDOW_BYTES = 8 * MIB
/** How long one piece should occupy the line. */
const PIECE_TIME: Milliseconds = 15
/** A lost packet delays the pieces behind it, but only a queue delays all pieces for this long. */
const FILTER_PERIOD: Milliseconds = 500
/** The share of the estimated error that one adjustment corrects. Correcting all of it makes the window oscillate. */
const GAIN = 0.75
/** After this many periods without a queue, the window doubles in each round trip until pieces begin to wait. */
const FREE_PERIODS_TO_DOUBLE = 3
/** Delays that are not in the data's direction, such as the provider's throttling, count this many times less. */
const OTHER_DELAY_DIVISOR = 5
/** The delay of an empty line is the minimum of the last one or two such periods, so that it follows a change of route. */
const BASE_PERIOD: Milliseconds = MINUTE
/**
 * Once in each period, the window briefly shrinks by `time` of data, or a transfer's own queue would come to count as part of the
 * line. The periods follow the wall clock, so that transfers that share a line do this together.
 */
const DRAIN = { period: MINUTE / 2, time: 125 }

export interface DelaySample {
  readonly requestedAt: Milliseconds
  readonly receivedAt: Milliseconds
  /** The time of sending by the provider's clock. Only differences between samples matter. */
  readonly sentAt: Milliseconds
  /** How much of the delay this process caused by being busy. */
  readonly localDelay: Milliseconds
  readonly bytes: number
  /** Whether the window was in use when the piece was requested. Otherwise it must not grow. */
  readonly wasFull: boolean
}

/**
 * Decides how many bytes may be requested from one peer at once. As in receiver-side LEDBAT (RFC 9840), the window shrinks when
 * pieces wait in a queue. So a transfer fills an idle line, yields to other traffic, and does not delay heartbeats.
 */
export class DelayWindow {
  readonly #profile: WindowProfile
  readonly #baseOneWay = new RollingMinimum()
  readonly #baseRoundTrip = new RollingMinimum()
  #bytes: number
  #roundTrip: Milliseconds | undefined
  /** The number of periods without a queue since the window last shrank. */
  #freePeriods = FREE_PERIODS_TO_DOUBLE
  /** The minimum delays of the pieces that were requested since the last adjustment. */
  #period = createPeriod(Number.NEGATIVE_INFINITY)

  constructor(profile: WindowProfile) {
    this.#profile = profile
    this.#bytes = profile.initialWindow
  }

  get bytes(): number {
    return this.#bytes
  }

  /** How many bytes may be in flight at this time. */
  limitAt(now: Timestamp): number {
    const roundTrip = Math.max(DRAIN.time, this.#roundTrip ?? 0)
    return now % DRAIN.period < 2 * roundTrip ? this.#bytes * (1 - DRAIN.time / roundTrip) : this.#bytes
  }

  /** The size of the next piece, a power of two. The first is the smallest, so that it measures the empty line. */
  get pieceBytes(): number {
    if (this.#roundTrip === undefined) return this.#profile.minPiece
    const count = Math.min(32, Math.max(4, this.#roundTrip / PIECE_TIME))
    const bytes = 2 ** Math.round(Math.log2(this.#bytes / count))
    return Math.min(BLOCK_CHUNK_BYTES, Math.max(this.#profile.minPiece, bytes))
  }

  record({ requestedAt, receivedAt: now, sentAt, localDelay, bytes, wasFull }: DelaySample): void {
    const { target } = this.#profile
    const roundTrip = now - requestedAt
    const total = this.#baseRoundTrip.excessOf(roundTrip, now)
    // The round trip bounds the one-way delay, which makes a drift or a jump of the provider's clock harmless.
    const queued = Math.min(total, this.#baseOneWay.excessOf(now - sentAt, now))
    const delay = Math.max(queued, total / OTHER_DELAY_DIVISOR)
    this.#roundTrip ??= roundTrip
    if (wasFull && this.#freePeriods >= FREE_PERIODS_TO_DOUBLE && delay < target)
      this.#resize(this.#bytes + bytes)

    const period = this.#period
    if (requestedAt < period.start) return
    period.end ??= now + FILTER_PERIOD
    period.delay = Math.min(period.delay, delay)
    period.localDelay = Math.min(period.localDelay, localDelay)
    period.roundTrip = Math.min(period.roundTrip, roundTrip)
    period.isFree &&= delay - localDelay < target
    period.mayGrow ||= wasFull
    if (now < period.end) return
    const queueing = Math.max(0, period.delay - period.localDelay)
    const factor = 1 + (GAIN * (target - queueing)) / Math.max(target, period.roundTrip)
    if (factor < 1 || period.mayGrow) this.#resize(this.#bytes * Math.max(1 / 4, factor))
    this.#freePeriods = factor < 1 ? 0 : this.#freePeriods + Number(period.isFree)
    this.#roundTrip = period.roundTrip
    this.#period = createPeriod(now)
  }

  #resize(bytes: number): void {
    this.#bytes = Math.min(MAX_WINDOW_BYTES, Math.max(this.#profile.minWindow, bytes))
  }
}

interface Period {
  readonly start: Milliseconds
  end?: Milliseconds
  delay: Milliseconds
  localDelay: Milliseconds
  roundTrip: Milliseconds
  mayGrow: boolean
  /** Whether no piece has exceeded the target. */
  isFree: boolean
}

function createPeriod(start: Milliseconds): Period {
  const unknown = Number.POSITIVE_INFINITY
  return { start, delay: unknown, localDelay: unknown, roundTrip: unknown, mayGrow: false, isFree: true }
}

class RollingMinimum {
  #current = Number.POSITIVE_INFINITY
  #previous = Number.POSITIVE_INFINITY
  #until = Number.NEGATIVE_INFINITY

  /** Records a value, and returns by how much it exceeds the recent minimum. */
  excessOf(value: number, now: Milliseconds): number {
    if (now >= this.#until)
      [this.#previous, this.#current, this.#until] = [this.#current, value, now + BASE_PERIOD]
    this.#current = Math.min(this.#current, value)
    return value - Math.min(this.#previous, this.#current)
  }
}
