import type { CampaignId, LeaseId, NodeId } from '@askee/core'
import type { ProtocolFeature } from '../protocol/features.ts'
import { allowsSingleNodeCheckpoints, baseManifestOf } from '../protocol/manifest.ts'
import type { ConsentBandwidthLimiter } from './consent-bandwidth.ts'
import type { WorkerEffect } from './events.ts'
import type { LeaseData } from './lease-data.ts'
import { Outbox, type OutboxComponents, type OutboxInit } from './outbox.ts'

export interface OutboxRegistryComponents extends OutboxComponents {
  readonly supports: (requester: NodeId, feature: ProtocolFeature) => boolean
}

/** One outbox for each campaign and consent with notices to send. */
export class OutboxRegistry {
  readonly #outboxes = new Map<string, { readonly campaign: CampaignId; readonly outbox: Outbox }>()
  readonly #components: OutboxRegistryComponents
  readonly #init: OutboxInit
  readonly #onDrop: (requester: NodeId, leases: readonly LeaseId[]) => void
  readonly #stopping: () => AbortSignal
  readonly #bandwidth: ConsentBandwidthLimiter
  readonly #hasMore: (requester: NodeId) => boolean

  /**
   * @param onDrop called with the leases that the requester no longer wants
   * @param hasMore whether more of a requester's tasks are queued or running
   */
  constructor(
    components: OutboxRegistryComponents,
    init: OutboxInit,
    onDrop: (requester: NodeId, leases: readonly LeaseId[]) => void,
    stopping: () => AbortSignal,
    bandwidth: ConsentBandwidthLimiter,
    hasMore: (requester: NodeId) => boolean,
  ) {
    this.#components = components
    this.#init = init
    this.#onDrop = onDrop
    this.#stopping = stopping
    this.#bandwidth = bandwidth
    this.#hasMore = hasMore
  }

  of(campaign: CampaignId, requester: NodeId, consent: string): Outbox {
    const key = keyOf(campaign, consent)
    const held = this.#outboxes.get(key)
    if (held !== undefined) return held.outbox
    const onDrop = (leases: readonly LeaseId[]): void => this.#onDrop(requester, leases)
    const signal = this.#stopping()
    const pace = (bytes: number): Promise<void> => this.#bandwidth.take(consent, bytes, 'message', { signal })
    const hasMore = () => this.#hasMore(requester)
    const acceptsProvable = () => this.#components.supports(requester, 'provable-commitments')
    const outbox = new Outbox(
      this.#components,
      this.#init,
      { campaign, requester, acceptsProvable, hasMore, pace },
      onDrop,
      signal,
    )
    this.#outboxes.set(key, { campaign, outbox })
    return outbox
  }

  commit(
    { lease, campaign, requester, consent, until }: WorkerEffect & { type: 'commit' },
    held: LeaseData | undefined,
  ): void {
    if (held === undefined || held.result === null) return
    const { input, result, signed } = held
    const { manifest } = baseManifestOf(signed)
    const deadline = result.isResumed || allowsSingleNodeCheckpoints(manifest) ? null : manifest.deadline
    const hash = result.commitment
    this.of(campaign, requester, consent).push({ type: 'commitment', lease, input, hash, deadline, until })
  }

  /** Cancels the commitment of a lease that is no longer held. */
  cancel(campaign: CampaignId, consent: string, lease: LeaseId): void {
    this.#outboxes.get(keyOf(campaign, consent))?.outbox.cancel(lease)
  }

  /** Removes the idle outboxes of campaigns that have no leases left. */
  prune(active: ReadonlySet<CampaignId>): void {
    for (const [key, { campaign, outbox }] of this.#outboxes) {
      if (outbox.idle && !active.has(campaign)) this.#outboxes.delete(key)
    }
  }

  clear(): void {
    this.#outboxes.clear()
  }
}

function keyOf(campaign: CampaignId, consent: string): string {
  return `${campaign}/${consent}`
}
