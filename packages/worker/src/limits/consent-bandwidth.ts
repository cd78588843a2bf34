import type { ConsentGate } from '@askee/consent'
import { AskeeError, type Clock, type NodeId, type Timers } from '@askee/core'
import { RateMeter } from './rate-meter.ts'
import { TokenBucket, type TransferPriority, type WaitLimit } from './token-bucket.ts'

export interface ConsentBandwidthLimiterComponents {
  readonly consents: Pick<ConsentGate, 'limitsOf' | 'hasEnded'>
  readonly clock: Clock
  readonly timers: Timers
}

/** Ratio of wire bytes to payload bytes. TCP, IP, Noise and yamux add 5 to 7 %. */
const OVERHEAD_FACTOR = 1.08
const OVERHEAD_BYTES = 512

interface Account {
  readonly bucket: TokenBucket
  readonly requester: NodeId
  /** The id of any token in the consent's renewal chain. */
  readonly token: string
  readonly meter: RateMeter
}

/** Enforces each consent's bandwidth limit (CON-2) separately, on its incoming and outgoing traffic combined. */
export class ConsentBandwidthLimiter {
  readonly #components: ConsentBandwidthLimiterComponents
  readonly #accounts = new Map<string, Account>()
  #transferred = 0
  /** The value of `transferred` at which large transfers wait. */
  #ceiling = Number.POSITIVE_INFINITY

  constructor(components: ConsentBandwidthLimiterComponents) {
    this.#components = components
  }

  get size(): number {
    return this.#accounts.size
  }

  /** The bytes sent and received under all consents so far. */
  get transferred(): number {
    return this.#transferred
  }

  /** Drops the token bucket of each ended consent, once the bucket has refilled and no transfer is waiting. */
  prune(): void {
    for (const [consent, { bucket, token }] of this.#accounts) {
      const hasEnded = this.#components.consents.hasEnded(token)
      if (hasEnded && bucket.isIdle) this.#accounts.delete(consent)
    }
  }

  /** The current transfer rate under the consent that a token belongs to. */
  bytesPerSecond(token: string): number {
    const limits = this.#components.consents.limitsOf(token)
    return (limits && this.#accounts.get(limits.consent)?.meter.perSecond) ?? 0
  }

  /** Whether a transfer is waiting for the consent's bandwidth. */
  isBusy(token: string): boolean {
    return this.#accountOf(token)?.bucket.hasWaiters ?? false
  }

  /** Whether the consent allows any traffic. */
  isOpen(token: string): boolean {
    const limits = this.#components.consents.limitsOf(token)
    return limits === undefined || limits.bytesPerSecond > 0
  }

  /** Resolves when `bytes` may be transferred. @throws AskeeError `mesh/rate-limited`, or the signal's reason */
  async take(token: string, bytes: number, priority: TransferPriority, limit?: WaitLimit): Promise<void> {
    const account = this.#accountOf(token)
    await account?.bucket.take(wireBytes(bytes), priority, limit)
    this.#count(account, wireBytes(bytes))
  }

  /** Like `take`, for a piece of a large transfer. @throws AskeeError `mesh/paused` once the bytes of `limit` are used up */
  async takePiece(token: string, bytes: number, limit?: WaitLimit): Promise<void> {
    const account = this.#accountOf(token)
    await account?.bucket.take(wireBytes(bytes), 'block', limit)
    if (this.#transferred < this.#ceiling) return this.#count(account, wireBytes(bytes))
    account?.bucket.refund(wireBytes(bytes))
    throw new AskeeError('mesh/paused', 'the rules allow no more traffic now')
  }

  /** Sets how many more bytes may be transferred under all consents before large transfers wait. */
  limit(bytes: number): void {
    this.#ceiling = this.#transferred + bytes
  }

  /**
   * Counts a received message against a consent's bandwidth limit, even if the message is rejected. The consent's later traffic
   * is delayed accordingly.
   * @param token the consent that the message names; if it was not granted to the sender, a consent of the sender is charged
   */
  received(from: NodeId, token: string | undefined, bytes: number): void {
    const account = this.#accountFor(from, token)
    account?.bucket.charge(wireBytes(bytes))
    this.#count(account, wireBytes(bytes))
  }

  /** Resolves when a response of `bytes` to a received message may be sent. */
  async takeForResponse(
    from: NodeId,
    token: string | undefined,
    bytes: number,
    signal: AbortSignal,
  ): Promise<void> {
    const account = this.#accountFor(from, token)
    const all = Math.ceil(bytes * OVERHEAD_FACTOR)
    await account?.bucket.take(all, 'message', { signal })
    this.#count(account, all)
  }

  /** Corrects the charge for a transfer whose size was estimated as `taken` bytes, but was in fact `received` bytes. */
  correct(token: string, taken: number, received: number): void {
    const account = this.#accountOf(token)
    const more = wireBytes(received) - wireBytes(taken)
    if (more > 0) account?.bucket.charge(more)
    else account?.bucket.refund(-more)
    this.#count(account, more)
  }

  #count(account: Account | undefined, bytes: number): void {
    if (account === undefined) return
    account.meter.add(bytes)
    this.#transferred += bytes
  }

  /** Returns the consent's bandwidth account, creating it if needed; undefined if the consent is unknown. */
  #accountOf(token: string): Account | undefined {
    const limits = this.#components.consents.limitsOf(token)
    if (limits === undefined) return undefined
    let account = this.#accounts.get(limits.consent)
    if (account === undefined) {
      const bucket = new TokenBucket(this.#components, limits.bytesPerSecond)
      account = { bucket, requester: limits.requester, token, meter: new RateMeter(this.#components.clock) }
      this.#accounts.set(limits.consent, account)
    } else account.bucket.bytesPerSecond = limits.bytesPerSecond
    return account
  }

  #accountFor(from: NodeId, token: string | undefined): Account | undefined {
    const { consents } = this.#components
    if (token !== undefined && consents.limitsOf(token)?.requester === from) return this.#accountOf(token)
    for (const account of this.#accounts.values()) {
      if (account.requester === from && !consents.hasEnded(account.token))
        return this.#accountOf(account.token)
    }
    return undefined
  }
}

function wireBytes(bytes: number): number {
  return Math.ceil(bytes * OVERHEAD_FACTOR) + OVERHEAD_BYTES
}
