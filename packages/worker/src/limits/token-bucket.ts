import { AskeeError, type Clock, type Milliseconds, type Timers } from '@askee/core'
import { BUCKET_SLACK, MAX_BUCKET_TIMER } from '../timing.ts'

/** Transfer priority. A `message` is sent before any `block`, because a peer is waiting for it. */
export type TransferPriority = 'message' | 'block'

/** `signal` aborts the wait for bandwidth, and `within` is its timeout. */
export interface WaitLimit {
  readonly signal?: AbortSignal | undefined
  readonly within?: Milliseconds
}

interface Waiter {
  readonly bytes: number
  readonly grant: () => void
}

/** Minimum capacity of the bucket. It must fit the largest message or block chunk, including framing. */
const MIN_BURST_BYTES = 1.25 * 1024 * 1024
/** Tolerance for floating-point error. */
const ROUNDING = 1e-6

/**
 * A token bucket that serves callers in order, messages before blocks. Outgoing bytes are charged before they are sent.
 * Unsolicited incoming bytes are charged afterwards, as a debt that delays later callers. Core's `createTokenBucket`
 * only accepts or refuses, and has neither waiting nor debt.
 */
export class TokenBucket {
  readonly #clock: Clock
  readonly #timers: Timers
  readonly #waiting: Record<TransferPriority, Waiter[]> = { message: [], block: [] }
  #bytesPerMs: number
  #tokens: number
  #at: Milliseconds
  #cancelTimer = (): void => {}

  /** @param bytesPerSecond the average rate; the bucket starts full */
  constructor(components: { readonly clock: Clock; readonly timers: Timers }, bytesPerSecond: number) {
    this.#clock = components.clock
    this.#timers = components.timers
    this.#bytesPerMs = bytesPerSecond / 1000
    this.#tokens = this.#burst
    this.#at = this.#clock.monotonic()
  }

  set bytesPerSecond(bytesPerSecond: number) {
    this.#refill()
    this.#bytesPerMs = bytesPerSecond / 1000
  }

  /** Resolves when `bytes` may be transferred. @throws AskeeError `mesh/rate-limited`, or the signal's reason */
  async take(bytes: number, priority: TransferPriority, { signal, within }: WaitLimit = {}): Promise<void> {
    signal?.throwIfAborted()
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const waiting: Waiter = { bytes, grant: resolve }
    const queue = this.#waiting[priority]
    queue.push(waiting)
    this.#pump()
    if (!queue.includes(waiting)) return
    const leave = (why: unknown): void => {
      const at = queue.indexOf(waiting)
      if (at < 0) return
      queue.splice(at, 1)
      reject(why)
      this.#pump()
    }
    const onAbort = (): void => leave(signal?.reason)
    signal?.addEventListener('abort', onAbort, { once: true })
    const onTimeout = (): void =>
      leave(new AskeeError('mesh/rate-limited', `${bytes} bytes are more than the consent allows now`))
    const cancel = within === undefined ? undefined : this.#timers.after(within, onTimeout)
    try {
      await promise
    } finally {
      cancel?.()
      signal?.removeEventListener('abort', onAbort)
    }
  }

  /** Refunds bytes that were paid for but not transferred. */
  refund(bytes: number): void {
    this.#refill()
    this.#tokens = Math.min(this.#burst, this.#tokens + bytes)
    this.#pump()
  }

  /** Charges bytes that were transferred without waiting. */
  charge(bytes: number): void {
    this.#refill()
    this.#tokens -= bytes
  }

  /** Whether the bucket is full and has no waiters, so that it can be discarded. */
  get isIdle(): boolean {
    this.#refill()
    return this.#tokens >= this.#burst && !this.hasWaiters
  }

  get hasWaiters(): boolean {
    return this.#waiting.message.length + this.#waiting.block.length > 0
  }

  get #burst(): number {
    return Math.max(MIN_BURST_BYTES, this.#bytesPerMs * BUCKET_SLACK)
  }

  #refill(): void {
    const now = this.#clock.monotonic()
    this.#tokens = Math.min(this.#burst, this.#tokens + (now - this.#at) * this.#bytesPerMs)
    this.#at = now
  }

  #pump(): void {
    this.#cancelTimer()
    this.#refill()
    const { message, block } = this.#waiting
    for (;;) {
      const queue = message.length > 0 ? message : block
      const first = queue[0]
      if (first === undefined) return
      const missing = Math.min(first.bytes, this.#burst) - this.#tokens
      if (missing > ROUNDING) {
        const wait = Math.min(MAX_BUCKET_TIMER, Math.ceil(missing / this.#bytesPerMs))
        this.#cancelTimer = this.#timers.after(wait, () => this.#pump())
        return
      }
      this.#tokens -= first.bytes
      queue.shift()
      first.grant()
    }
  }
}
