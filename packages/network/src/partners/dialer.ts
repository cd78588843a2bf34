import { errorText, type Milliseconds, type NodeId } from '@askee/core'
import {
  INITIAL_REDIAL_BACKOFF_MS,
  MAX_REDIAL_BACKOFF_MS,
  REDIAL_INTERVAL_MS,
  SHORT_OUTAGE_BACKOFF_MS,
} from '../defaults.ts'
import { withDialDeadline } from '../dial-deadline.ts'
import type { MeshParts } from '../parts.ts'
import type { PartnerAddressStore } from './address-store.ts'
import { MAX_PARTNER_DIALS } from './defaults.ts'

export interface PartnerDialerComponents
  extends MeshParts<'libp2p' | 'clock' | 'timers' | 'random' | 'logger'> {
  readonly addresses: Pick<PartnerAddressStore, 'partners' | 'addressesOf'>
  /** Whether a partner is disconnected, and this node would accept a connection to it. */
  readonly isWanted: (peer: NodeId) => boolean
}

interface Backoff {
  readonly attempts: number
  /** Earliest time of the next attempt, on the monotonic clock. */
  readonly notBefore: number
}

/**
 * Dials disconnected partners at their last addresses. Both ends do so, because only the one that has moved knows where the other is.
 * It is separate from `PeerManager`, whose rounds would otherwise wait for a project's many offline volunteers.
 */
export class PartnerDialer {
  readonly #components: PartnerDialerComponents
  readonly #stopping = new AbortController()
  readonly #dialing = new Map<NodeId, Promise<void>>()
  #backoffs = new Map<NodeId, Backoff>()
  /** The partners that are due. The next one comes last. */
  #queue: NodeId[] = []
  #cancel: () => void = () => {}

  constructor(components: PartnerDialerComponents) {
    this.#components = components
  }

  /** The first round waits for one period, so that the services that a partner calls on connecting have started. */
  start(period: Milliseconds): void {
    this.#cancel = this.#components.timers.every(period, () => this.#beginRound())
  }

  async stop(): Promise<void> {
    this.#cancel()
    this.#stopping.abort()
    await Promise.all(this.#dialing.values())
  }

  resetBackoffs(): void {
    this.#backoffs.clear()
  }

  #beginRound(): void {
    const { addresses, isWanted, clock } = this.#components
    const missing = addresses.partners().filter(isWanted)
    const backoffOf = (peer: NodeId): Backoff => this.#backoffs.get(peer) ?? { attempts: 0, notBefore: 0 }
    this.#backoffs = new Map(missing.map((peer) => [peer, backoffOf(peer)]))
    // The longest overdue goes first, so that each gets its turn even if the queue never empties.
    this.#queue = missing
      .filter((peer) => backoffOf(peer).notBefore <= clock.monotonic() && !this.#dialing.has(peer))
      .sort((a, b) => backoffOf(a).notBefore - backoffOf(b).notBefore)
      .reverse()
    this.#drainQueue()
  }

  #drainQueue(): void {
    while (this.#dialing.size < MAX_PARTNER_DIALS && !this.#stopping.signal.aborted) {
      const peer = this.#queue.pop()
      if (peer === undefined) return
      if (!this.#components.isWanted(peer)) continue
      const dial = this.#dial(peer).finally(() => {
        this.#dialing.delete(peer)
        this.#drainQueue()
      })
      this.#dialing.set(peer, dial)
    }
  }

  /** A success is backed off too, in case the peer hangs up. The next round deletes the backoff of a connected peer. */
  async #dial(peer: NodeId): Promise<void> {
    const { libp2p, addresses, clock, random, logger } = this.#components
    try {
      await withDialDeadline(
        this.#components,
        (options) => libp2p.dial(addresses.addressesOf(peer), options),
        {
          signal: this.#stopping.signal,
        },
      )
    } catch (error) {
      logger.debug({ peer, error: errorText(error) }, 'a partner could not be dialed')
    }
    const attempts = (this.#backoffs.get(peer)?.attempts ?? 0) + 1
    const wait = Math.min(this.#maxBackoff(), INITIAL_REDIAL_BACKOFF_MS * 2 ** (attempts - 1))
    this.#backoffs.set(peer, {
      attempts,
      notBefore: clock.monotonic() + wait / 2 + random.below(wait / 2 + 1),
    })
  }

  /** Grows with the number of missing partners, so that a small project finds a returning volunteer soon, and a large one dials little. */
  #maxBackoff(): Milliseconds {
    const proportional = this.#backoffs.size * REDIAL_INTERVAL_MS
    return Math.min(MAX_REDIAL_BACKOFF_MS, Math.max(SHORT_OUTAGE_BACKOFF_MS, proportional))
  }
}
