import type { ProtocolFeature } from '@askee/compute-protocol/features'
import { PREFETCH_NOTICE_PERIOD } from '@askee/compute-protocol/messages'
import { COMPUTE_PROTOCOL_IDS } from '@askee/compute-protocol/names'
import { sharedImageOf } from '@askee/compute-protocol/shared-image'
import { encode, errorText, MIN_RESUMABLE_BLOCK_BYTES, type Milliseconds, type NodeId } from '@askee/core'
import { SECOND } from '@askee/core/units'
import type { Campaign } from '../campaigns/campaign.ts'
import type { CampaignRegistry } from '../campaigns/campaigns.ts'
import { createPreviewEvent } from '../campaigns/waits.ts'
import type { RequesterContext } from '../context.ts'
import type { NodeRecord } from '../coordinator/state/state.ts'
import { findNodesWithoutPartner } from '../coordinator/waits/explain.ts'
import { isActiveWorker } from './campaign-blocks.ts'

const CHECK_PERIOD: Milliseconds = 2 * SECOND

/**
 * Asks the few volunteers that wait only for a partner to download the campaign's program and shared data meanwhile. It reads
 * the coordinator's state and changes nothing, so a notice promises no task.
 */
export class PrefetchNotifier {
  readonly #ctx: RequesterContext
  readonly #campaigns: CampaignRegistry
  /** Whether a campaign's program and shared data are large enough to be worth it. */
  readonly #isLarge = new WeakMap<Campaign, boolean>()
  /** When each node that waits was last notified. */
  #notifiedAt = new Map<NodeId, Milliseconds>()
  #checkedAt = Number.NEGATIVE_INFINITY

  constructor(ctx: RequesterContext, campaigns: CampaignRegistry) {
    this.#ctx = ctx
    this.#campaigns = campaigns
  }

  /** Sends the notices that are due. A node that waits in several campaigns is notified of the most urgent. */
  check(): void {
    const now = this.#ctx.clock.monotonic()
    if (now - this.#checkedAt < CHECK_PERIOD) return
    this.#checkedAt = now
    const before = this.#notifiedAt
    this.#notifiedAt = new Map()
    for (const campaign of this.#campaigns.byUrgency()) {
      for (const node of this.#findWaiting(campaign)) {
        const last = before.get(node.id)
        const isDue = last === undefined || now - last >= PREFETCH_NOTICE_PERIOD
        this.#notifiedAt.set(node.id, isDue ? now : last)
        if (isDue) this.#notify(campaign, node)
      }
    }
  }

  #findWaiting(campaign: Campaign): NodeRecord[] {
    const { state } = campaign
    if (state.nextFresh === state.config.count || !this.#hasLargeData(campaign)) return []
    // A node with a lease or with credit has the data, or is downloading it.
    const isCandidate = ({ id, features }: NodeRecord): boolean =>
      state.leases.ofNode(id).length === 0 &&
      state.credit[id] === undefined &&
      features?.includes('prefetch' satisfies ProtocolFeature) === true &&
      !this.#notifiedAt.has(id) &&
      isActiveWorker(this.#ctx, campaign, id) &&
      this.#ctx.mayWork?.(id) !== false
    if (!state.present.values().some((id) => isCandidate(state.nodes[id] as NodeRecord))) return []
    return findNodesWithoutPartner(state, createPreviewEvent(this.#ctx, campaign)).filter(isCandidate)
  }

  /** False until the program's size has been read. */
  #hasLargeData(campaign: Campaign): boolean {
    const known = this.#isLarge.get(campaign)
    if (known !== undefined) return known
    const { manifest } = campaign.signed
    const sharedBytes = sharedImageOf(manifest)?.bytes ?? 0
    this.#isLarge.set(campaign, false)
    this.#ctx.blocks.sizeOf(manifest.module).then(
      (bytes = 0) => this.#isLarge.set(campaign, bytes + sharedBytes >= MIN_RESUMABLE_BLOCK_BYTES),
      () => this.#isLarge.delete(campaign),
    )
    return false
  }

  /** The next notice replaces one that is lost. */
  #notify({ signed, abort }: Campaign, { id, consent }: NodeRecord): void {
    const { mesh, logger, init } = this.#ctx
    const body = encode({ v: 1, manifest: signed.bytes, consent })
    mesh
      .request(id, COMPUTE_PROTOCOL_IDS.prefetch, body, {
        signal: abort.signal,
        timeout: init.requestTimeout,
      })
      .catch((error: unknown) =>
        logger.debug({ node: id, error: errorText(error) }, 'a request to prefetch was not delivered'),
      )
  }
}
