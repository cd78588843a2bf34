import { readChunkDigests, sharedImageOf } from '@askee/compute-protocol/shared-image'
import type { TransferKind } from '@askee/compute-protocol/transfers'
import type { BlockStore, CampaignId, Digest, NodeId } from '@askee/core'
import { isAdmitted } from '../admission/campaign-access.ts'
import type { Campaign } from '../campaigns/campaign.ts'
import type { RequesterContext } from '../context.ts'

type AccessContext = Pick<RequesterContext, 'admission' | 'clock'>

const MAX_LISTED_LOST_BLOCKS = 100

interface BlockUse {
  readonly campaign: Campaign
  /** Whether every task needs the block: it is the module or shared data. */
  readonly isCommon: boolean
}

/** Maps each block (module, shared data, input list or input) to the running campaigns that use it. */
export class CampaignBlockIndex {
  readonly #uses = new Map<Digest, readonly BlockUse[]>()

  add(campaign: Campaign): void {
    for (const [digest, isCommon] of blocksOf(campaign)) {
      this.#uses.set(digest, [...(this.#uses.get(digest) ?? []), { campaign, isCommon }])
    }
  }

  remove(campaign: Campaign): void {
    for (const digest of blocksOf(campaign).keys()) {
      const left = (this.#uses.get(digest) ?? []).filter((use) => use.campaign !== campaign)
      if (left.length === 0) this.#uses.delete(digest)
      else this.#uses.set(digest, left)
    }
  }

  /** A campaign for which `peer` may fetch the block, and what the block is in it. */
  find(
    ctx: AccessContext,
    peer: NodeId,
    digest: Digest,
  ): { campaign: Campaign; kind: TransferKind } | undefined {
    const use = this.#uses
      .get(digest)
      ?.find(
        ({ campaign, isCommon }) =>
          isActiveWorker(ctx, campaign, peer) &&
          (isCommon ||
            campaign.state.leases.ofNode(peer).some(({ task }) => campaign.inputs[task] === digest)),
      )
    if (use === undefined) return undefined
    const { campaign, isCommon } = use
    return {
      campaign,
      kind: digest === campaign.signed.manifest.module ? 'program' : isCommon ? 'shared-data' : 'input',
    }
  }

  /** The campaign's blocks that the store has lost. Its input list does not count, because the journal has a copy. */
  lost(blocks: BlockStore, id: CampaignId): Digest[] {
    const isNeeded = (digest: Digest): boolean | undefined =>
      this.#uses
        .get(digest)
        ?.some(({ campaign: { signed } }) => signed.id === id && signed.manifest.inputs !== digest)
    return (blocks.lost?.() ?? []).values().filter(isNeeded).take(MAX_LISTED_LOST_BLOCKS).toArray()
  }

  /** If `digest` is a list of shared chunks that was damaged when this node started, loads it again. */
  async reloadChunks(blocks: BlockStore, digest: Digest): Promise<void> {
    for (const { campaign } of this.#uses.get(digest) ?? []) {
      const image = sharedImageOf(campaign.signed.manifest)
      if (image?.digest !== digest || campaign.chunks.length > 0) continue
      const chunks = await readChunkDigests(blocks, image).catch(() => [])
      if (campaign.chunks.length > 0 || !this.#uses.get(digest)?.some((use) => use.campaign === campaign))
        continue
      this.remove(campaign)
      campaign.chunks = chunks
      for (const chunk of chunks) campaign.unpin.push(blocks.pin(chunk))
      this.add(campaign)
    }
  }

  digests(): readonly Digest[] {
    return [...this.#uses.keys()]
  }

  clear(): void {
    this.#uses.clear()
  }

  /** Whether `peer` works for a campaign in which every task needs the block, or holds a lease with the block as its input. */
  isFor(ctx: AccessContext, peer: NodeId, digest: Digest): boolean {
    return this.find(ctx, peer, digest) !== undefined
  }
}

/** Whether the campaign is running and admits `peer`, and `peer` works for it under a live consent. */
export function isActiveWorker(
  { admission, clock }: AccessContext,
  campaign: Campaign,
  peer: NodeId,
): boolean {
  const { state } = campaign
  const node = Object.hasOwn(state.nodes, peer) ? state.nodes[peer] : undefined
  if (node === undefined || state.phase !== 'running' || !isAdmitted(admission, campaign, peer)) return false
  // A node that takes no new work still needs the inputs of the tasks that it holds, also on its return from an outage.
  const isAtWork =
    node.present || node.inFlight > 0 || state.leases.ofNode(peer).some(({ stage }) => stage === 'live')
  return isAtWork && !node.accused && clock.now() < node.consentExpires
}

/** The campaign's blocks, each with whether every task needs it. */
function blocksOf({ signed: { manifest }, inputs, chunks }: Campaign): ReadonlyMap<Digest, boolean> {
  const image = sharedImageOf(manifest)
  const common = [manifest.module, ...(image ? [image.digest, ...chunks] : [])]
  return new Map([
    ...[manifest.inputs, ...inputs].map((digest) => [digest, false] as const),
    ...common.map((digest) => [digest, true] as const),
  ])
}
