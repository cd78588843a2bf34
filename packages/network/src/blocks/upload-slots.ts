import { AskeeError, getOrInsert, type Milliseconds, type NodeId } from '@askee/core'
import { KIB, MINUTE, SECOND } from '@askee/core/units'
import type { MeshParts } from '../parts.ts'

const MIN_SLOTS = 2
/** Each such part of the measured rate adds a slot. A DSL uplink thus serves two peers, and one of 100 Mbit/s a hundred. */
const BYTES_PER_SECOND_PER_SLOT = 128 * KIB
/** While others wait, a peer loses its slot after this time, or after `IDLE_TIMEOUT` without a request. */
const MAX_TURN: Milliseconds = 2 * MINUTE
const IDLE_TIMEOUT: Milliseconds = 2 * SECOND
/** After this time a peer also loses its slot if it takes less than `MIN_SHARE` of a slot's rate. */
const MIN_TURN: Milliseconds = 5 * SECOND
const MIN_SHARE = 1 / 8
/** A request waits this long for a slot. Then it is refused, and its sender asks again. */
const MAX_WAIT: Milliseconds = 5 * SECOND
/** A peer that has not asked again within this time loses its place in the queue. */
const PLACE_TIMEOUT: Milliseconds = 3 * MAX_WAIT
const POLL_PERIOD: Milliseconds = 250
const RATE_PERIOD: Milliseconds = 2 * SECOND
const PEAK_LIFETIME: Milliseconds = 10 * MINUTE

interface Turn {
  readonly since: Milliseconds
  usedAt: Milliseconds
  bytes: number
}

/**
 * Limits how many peers download large blocks at once. On a thin uplink the first ones then start computing, and pass their
 * data on, while equal shares would make all of them wait until the end.
 */
export class UploadSlots {
  readonly #components: MeshParts<'clock' | 'timers'>
  readonly #turns = new Map<NodeId, Turn>()
  /** The waiting peers in order of arrival, each with the functions that resume its requests. */
  readonly #queue = new Map<NodeId, { askedAt: Milliseconds; readonly requests: Set<() => void> }>()
  #sample = { since: Number.NEGATIVE_INFINITY, bytes: 0 }
  #peak = { at: 0, bytesPerSecond: 0 }
  #cancelPoll: (() => void) | undefined

  constructor(components: MeshParts<'clock' | 'timers'>) {
    this.#components = components
  }

  /** The highest recent rate of all uploads together, or 0. */
  get bytesPerSecond(): number {
    return this.#components.clock.monotonic() - this.#peak.at < PEAK_LIFETIME ? this.#peak.bytesPerSecond : 0
  }

  /** Resolves when the peer has a slot. @throws AskeeError `mesh/rate-limited` */
  async acquire(peer: NodeId): Promise<void> {
    const { clock, timers } = this.#components
    if (this.#turns.has(peer)) return
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const place = getOrInsert(this.#queue, peer, () => ({ askedAt: 0, requests: new Set<() => void>() }))
    place.askedAt = clock.monotonic()
    place.requests.add(resolve)
    if (this.#cancelPoll === undefined) this.#rotate()
    if (this.#turns.has(peer)) return
    const cancel = timers.after(MAX_WAIT, () => {
      place.requests.delete(resolve)
      reject(new AskeeError('mesh/rate-limited', 'other peers are served first'))
    })
    await promise.finally(cancel)
  }

  /** Counts a piece that is being sent. The last piece of a block ends the peer's turn. */
  record(peer: NodeId, bytes: number, isLast: boolean): void {
    const now = this.#components.clock.monotonic()
    if (now - this.#sample.since >= RATE_PERIOD) this.#sample = { since: now, bytes: 0 }
    this.#sample.bytes += bytes
    const bytesPerSecond = this.#sample.bytes / (RATE_PERIOD / SECOND)
    if (bytesPerSecond >= this.bytesPerSecond) this.#peak = { at: now, bytesPerSecond }
    const turn = this.#turns.get(peer)
    if (turn !== undefined) Object.assign(turn, { usedAt: now, bytes: turn.bytes + bytes })
    if (isLast) this.#turns.delete(peer)
    this.#fill(now)
  }

  #rotate(): void {
    const { clock, timers } = this.#components
    const now = clock.monotonic()
    this.#fill(now)
    if (this.#queue.size > 0) {
      for (const [peer, turn] of this.#turns) if (isOver(turn, now)) this.#turns.delete(peer)
      this.#fill(now)
    }
    this.#cancelPoll = this.#queue.size > 0 ? timers.after(POLL_PERIOD, () => this.#rotate()) : undefined
  }

  #fill(now: Milliseconds): void {
    const slots = MIN_SLOTS + Math.floor(this.bytesPerSecond / BYTES_PER_SECOND_PER_SLOT)
    for (const [peer, { askedAt, requests }] of this.#queue) {
      if (this.#turns.size >= slots) return
      if (requests.size === 0 && now - askedAt < PLACE_TIMEOUT) continue
      this.#queue.delete(peer)
      if (requests.size > 0) this.#turns.set(peer, { since: now, usedAt: now, bytes: 0 })
      for (const resume of requests) resume()
    }
  }

  stop(): void {
    this.#cancelPoll?.()
  }
}

function isOver({ since, usedAt, bytes }: Turn, now: Milliseconds): boolean {
  const earned = (SECOND * bytes) / (MIN_SHARE * BYTES_PER_SECOND_PER_SLOT)
  return now - usedAt >= IDLE_TIMEOUT || now - since >= Math.min(MAX_TURN, Math.max(MIN_TURN, earned))
}
