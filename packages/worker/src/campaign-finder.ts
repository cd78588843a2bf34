import { AdaptiveTimeout } from '@askee/compute-protocol/adaptive-timeout'
import { campaignListSchema } from '@askee/compute-protocol/messages'
import { COMPUTE_PROTOCOL_IDS, PROTOCOL_LIMITS } from '@askee/compute-protocol/names'
import { refusalCodeOf } from '@askee/compute-protocol/refusal'
import { decode, encode, errorText, type Milliseconds, type NodeId } from '@askee/core'
import type { WorkerContext } from './context.ts'
import { retryWhileBusy } from './retry.ts'
import { MAX_LISTING_REFRESH, MIN_LISTING_REFRESH } from './timing.ts'

interface Listing {
  /** The time over which the requester wants offers to be spread. */
  readonly spread: Milliseconds
  readonly refreshAfter: Milliseconds
  /** On the monotonic clock. */
  refreshAt: Milliseconds
}

/**
 * Asks each connected requester that holds a consent for its running campaigns when it connects. A volunteer thus gets work
 * without an announcement to all the others.
 */
export class CampaignFinder {
  readonly #context: WorkerContext
  readonly #onManifest: (manifest: Uint8Array) => void
  /** Connected peers that were not asked yet. Any of them may be granted a consent later. */
  readonly #unasked = new Set<NodeId>()
  /** Connected peers that have responded. */
  readonly #listed = new Map<NodeId, Listing>()
  /** Requesters that have ever responded. If one of them lacks the protocol, it is still starting. */
  readonly #capable = new Set<NodeId>()
  /** When to ask each starting requester again, on the monotonic clock, and the delay that led to that time. */
  readonly #retries = new Map<NodeId, { at: Milliseconds; readonly delay: Milliseconds }>()

  constructor(context: WorkerContext, onManifest: (manifest: Uint8Array) => void) {
    this.#context = context
    this.#onManifest = onManifest
  }

  connected(peer: NodeId): void {
    this.#unasked.add(peer)
  }

  disconnected(peer: NodeId): void {
    this.#unasked.delete(peer)
    this.#listed.delete(peer)
    this.#retries.delete(peer)
  }

  /** Makes the next `poll` ask the requesters again. Those of earlier versions are left out, because they penalize the request. */
  repeat(): void {
    for (const peer of [...this.#listed.keys(), ...this.#retries.keys()]) this.#unasked.add(peer)
  }

  spreadOf(requester: NodeId): Milliseconds {
    return this.#listed.get(requester)?.spread ?? 0
  }

  poll(): void {
    const { hasLiveConsent, clock } = this.#context
    for (const [peer, listing] of this.#listed) {
      if (listing.spread === 0 || clock.monotonic() < listing.refreshAt) continue
      listing.refreshAt = clock.monotonic() + MAX_LISTING_REFRESH
      this.#unasked.add(peer)
    }
    for (const [peer, retry] of this.#retries) {
      if (clock.monotonic() < retry.at) continue
      retry.at = Number.POSITIVE_INFINITY
      this.#unasked.add(peer)
    }
    for (const peer of this.#unasked) {
      if (!hasLiveConsent?.(peer)) continue
      this.#unasked.delete(peer)
      void this.#ask(peer)
    }
  }

  /** Never rejects. */
  async #ask(peer: NodeId): Promise<void> {
    const { mesh, clock, logger, init, stopping, hasLiveConsent } = this.#context
    const { maxResponseBytes } = PROTOCOL_LIMITS.campaigns
    const options = { signal: stopping(), maxResponseBytes }
    const adaptive = new AdaptiveTimeout(clock, init.requestTimeout)
    try {
      await retryWhileBusy(this.#context, async () => {
        if (!hasLiveConsent?.(peer) || !mesh.isConnected(peer)) return
        const body = await adaptive.run((timeout) =>
          mesh.request(peer, COMPUTE_PROTOCOL_IDS.campaigns, encode({ v: 1 }), { ...options, timeout }),
        )
        const { manifests, spread } = decode(body, campaignListSchema, maxResponseBytes)
        this.#capable.add(peer)
        this.#retries.delete(peer)
        const last = this.#listed.get(peer)
        const refreshAfter = last ? Math.min(MAX_LISTING_REFRESH, 2 * last.refreshAfter) : MIN_LISTING_REFRESH
        this.#listed.set(peer, { spread, refreshAfter, refreshAt: clock.monotonic() + refreshAfter })
        for (const manifest of manifests) this.#onManifest(manifest)
      })
    } catch (error) {
      if (this.#capable.has(peer) && refusalCodeOf(error) === 'mesh/unsupported-protocol') {
        const delay = 2 * (this.#retries.get(peer)?.delay ?? init.retryDelay)
        this.#retries.set(peer, { at: clock.monotonic() + delay, delay })
      }
      // Otherwise the next announcement makes up for it.
      logger.debug({ peer, error: errorText(error) }, 'the campaigns of a requester were not listed')
    }
  }
}
