import { MAX_INPUT_BYTES, MAX_MODULE_BYTES } from '@askee/compute-protocol/names'
import { type Digest, errorText, type Milliseconds } from '@askee/core'
import type { WorkerContext } from '../context.ts'
import type { Permit } from '../execution/consent-guard.ts'
import { isRetained } from '../protocol/admitted.ts'
import { PREFETCH_RETRY_DELAY } from '../timing.ts'
import type { CampaignPrefetcher } from './campaign-prefetcher.ts'
import { permitOf } from './lease-data.ts'

/** Prefetching stops when less than this fraction of the consent's disk limit is left for checkpoints and results. */
const MIN_FREE_FRACTION = 1 / 2

interface Block {
  readonly permit: Permit
  readonly digest: Digest
  readonly maxBytes: number
}

/** Downloads and pins the modules and inputs of retained leases, one at a time, so that they run without their requester. */
export class Prefetcher {
  /** Downloads for a campaign of which this node has no lease yet. `update` and `idle` cover it too. */
  readonly campaigns: CampaignPrefetcher
  readonly #context: WorkerContext
  /** The unpin function of each block, by consent and digest. */
  readonly #pins = new Map<string, () => void>()
  readonly #retryAt = new Map<string, Milliseconds>()
  #download: {
    readonly key: string
    readonly consent: string
    readonly abort: AbortController
    readonly done: Promise<void>
  } | null = null

  constructor(context: WorkerContext, campaigns: CampaignPrefetcher) {
    this.campaigns = campaigns
    this.#context = context
  }

  /** Resolves when the block is not being prefetched, so that a task does not download it a second time. */
  async settled({ consent }: Permit, digest: Digest): Promise<void> {
    if (this.#download?.key === `${consent}/${digest}`) await this.#download.done
  }

  /** Resolves when the current download has ended, if it is under one of these consents (by default any). */
  async idle(consents?: readonly string[]): Promise<void> {
    if (this.#download !== null && (consents?.includes(this.#download.consent) ?? true))
      await this.#download.done
    await this.campaigns.idle(consents)
  }

  /** Unpins the blocks that no lease needs any more, and starts or aborts a download. */
  update(): void {
    const { isPaused, clock } = this.#context
    this.campaigns.update()
    const wanted = this.#wanted()
    for (const [key, unpin] of this.#pins) if (!wanted.has(key) && this.#pins.delete(key)) unpin()
    for (const [key, at] of this.#retryAt) if (clock.monotonic() >= at) this.#retryAt.delete(key)
    if (this.#download !== null && (isPaused() || !wanted.has(this.#download.key)))
      this.#download.abort.abort()
    if (this.#download !== null || isPaused()) return
    const next = wanted
      .entries()
      .find(([key, { permit }]) => !this.#pins.has(key) && !this.#retryAt.has(key) && this.#mayFetch(permit))
    if (next === undefined) return
    const [key, block] = next
    const abort = new AbortController()
    const done = this.#fetch(key, block, abort.signal).then(() => {
      this.#download = null
      this.update()
    })
    this.#download = { key, consent: block.permit.consent, abort, done }
  }

  #wanted(): Map<string, Block> {
    const { leases, leaseData, clock } = this.#context
    const now = clock.now()
    const wanted = new Map<string, Block>()
    for (const lease of leases.state.live.values()) {
      const data = isRetained(leases.state, lease, now) ? leaseData.get(lease.id) : undefined
      if (data?.result !== null) continue
      const add = (digest: Digest, maxBytes: number) =>
        wanted.set(`${lease.consent}/${digest}`, { permit: permitOf(data), digest, maxBytes })
      add(lease.module, MAX_MODULE_BYTES)
      if (data.bytes === null) add(data.input, MAX_INPUT_BYTES)
    }
    return wanted
  }

  #mayFetch({ consent, manifest: { requester } }: Permit): boolean {
    const { leases, storage, consents } = this.#context
    const { unreachable, live } = leases.state
    // Tasks that have a slot get the bandwidth first.
    const isFetching = live
      .values()
      .some((lease) => lease.requester === requester && lease.stage === 'fetching')
    const reserve = MIN_FREE_FRACTION * (consents.limitsOf(consent)?.storageBytes ?? 0)
    return !unreachable.has(requester) && !isFetching && storage.room(consent) > reserve
  }

  /** Never rejects: the task fetches a missing block itself. */
  async #fetch(key: string, { permit, digest, maxBytes }: Block, signal: AbortSignal): Promise<void> {
    const { gated, logger, clock } = this.#context
    try {
      const { byteLength } = await gated.download(permit, digest, { maxBytes, signal })
      this.#pins.set(key, (await gated.pin(permit, digest, byteLength)) ?? (() => {}))
    } catch (error) {
      if (signal.aborted) return
      logger.debug({ digest, error: errorText(error) }, 'a block could not be prefetched')
      this.#retryAt.set(key, clock.monotonic() + PREFETCH_RETRY_DELAY)
    }
  }
}
