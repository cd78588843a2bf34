import type { ConsentGate } from '@askee/consent'
import type { Clock, Milliseconds, NodeId, Timers } from '@askee/core'
import { BandwidthShare, type Urgency } from './bandwidth-share.ts'
import { Meter } from './meter.ts'

export interface ConsentBandwidthComponents {
  readonly consents: Pick<ConsentGate, 'limitsOf' | 'hasEnded'>
  readonly clock: Clock
  readonly timers: Timers
}

/** Transport overhead. TCP, IP, Noise and yamux add 5 to 7 %, and sessions add a few hundred bytes per message. */
const CARRIER_SHARE = 1.08
const CARRIER_BYTES = 512

/** The bandwidth accounting of one consent. */
interface Line {
  readonly share: BandwidthShare
  readonly requester: NodeId
  /** Any token of the consent. */
  readonly token: string
  /** Measures the bytes transferred. */
  readonly meter: Meter
}

/**
 * Enforces each consent's bandwidth limit (CON-2) on all traffic with its requester, both directions combined. Consents
 * do not delay each other.
 */
export class ConsentBandwidth {
  readonly #components: ConsentBandwidthComponents
  readonly #lines = new Map<string, Line>()

  constructor(components: ConsentBandwidthComponents) {
    this.#components = components
  }

  /** Number of consents being tracked. */
  get size(): number {
    return this.#lines.size
  }

  /** Drops the buckets of ended consents once they have no debt and no waiters. */
  prune(): void {
    for (const [consent, { share, token }] of this.#lines) {
      const hasEnded = this.#components.consents.hasEnded(token)
      if (hasEnded && share.isFresh) this.#lines.delete(consent)
    }
  }

  /** The current transfer rate under the consent that a token belongs to. */
  bytesPerSecond(token: string): number {
    const limits = this.#components.consents.limitsOf(token)
    return (limits && this.#lines.get(limits.consent)?.meter.perSecond) ?? 0
  }

  /** Whether the consent allows any traffic. */
  isOpen(token: string): boolean {
    const limits = this.#components.consents.limitsOf(token)
    return limits === undefined || limits.bytesPerSecond > 0
  }

  /**
   * Resolves when a message of `bytes` may be transferred.
   * @throws AskeeError `mesh/rate-limited` if that takes longer than `within`, or the signal's reason
   */
  async take(
    token: string,
    bytes: number,
    urgency: Urgency,
    limit: { readonly signal?: AbortSignal; readonly within?: Milliseconds } = {},
  ): Promise<void> {
    const line = this.#lineOf(token)
    await line?.share.take(onTheLine(bytes), urgency, limit)
    line?.meter.add(onTheLine(bytes))
  }

  /**
   * Charges a received message, even one that is rejected, which delays the consent's other traffic.
   * @param token the consent that the message cites; if it is not for `from`, another consent for `from` is charged
   */
  came(from: NodeId, token: string | undefined, bytes: number): void {
    const line = this.#lineFor(from, token)
    line?.share.owe(onTheLine(bytes))
    line?.meter.add(onTheLine(bytes))
  }

  /** Resolves when a response of `bytes` to a received message may be sent. */
  async takeOf(from: NodeId, token: string | undefined, bytes: number, signal: AbortSignal): Promise<void> {
    const line = this.#lineFor(from, token)
    const all = Math.ceil(bytes * CARRIER_SHARE)
    await line?.share.take(all, 'message', { signal })
    line?.meter.add(all)
  }

  /** Corrects the charge for a transfer that was paid for as `taken` bytes, once its real size is known. */
  correct(token: string, taken: number, came: number): void {
    const line = this.#lineOf(token)
    const more = onTheLine(came) - onTheLine(taken)
    if (more > 0) line?.share.owe(more)
    else line?.share.giveBack(-more)
    line?.meter.add(more)
  }

  /** Undefined for an unknown consent, for which the consent gate refuses all work anyway. */
  #lineOf(token: string): Line | undefined {
    const limits = this.#components.consents.limitsOf(token)
    if (limits === undefined) return undefined
    let line = this.#lines.get(limits.consent)
    if (line === undefined) {
      const share = new BandwidthShare(this.#components, limits.bytesPerSecond)
      line = { share, requester: limits.requester, token, meter: new Meter(this.#components.clock) }
      this.#lines.set(limits.consent, line)
    } else line.share.bytesPerSecond = limits.bytesPerSecond
    return line
  }

  #lineFor(from: NodeId, token: string | undefined): Line | undefined {
    const { consents } = this.#components
    if (token !== undefined && consents.limitsOf(token)?.requester === from) return this.#lineOf(token)
    for (const line of this.#lines.values()) {
      if (line.requester === from && !consents.hasEnded(line.token)) return this.#lineOf(line.token)
    }
    return undefined
  }
}

function onTheLine(bytes: number): number {
  return Math.ceil(bytes * CARRIER_SHARE) + CARRIER_BYTES
}
