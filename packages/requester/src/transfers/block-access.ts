import type { BlockProgress, Digest, NodeId } from '@askee/core'
import type { RequesterContext } from '../context.ts'
import type { AgreedCheckpointService } from './agreed-checkpoints.ts'
import type { CampaignBlockIndex } from './campaign-blocks.ts'

/** The services whose blocks volunteers download. */
export interface BlockOwners {
  readonly ctx: RequesterContext
  readonly campaignBlocks: CampaignBlockIndex
  readonly agreedCheckpoints: AgreedCheckpointService
}

/** Implements `Requester.mayFetch`. */
export function mayFetchBlock(
  { ctx, campaignBlocks, agreedCheckpoints }: BlockOwners,
  peer: NodeId,
  digest: Digest,
): boolean {
  if (ctx.admission.statusOf(peer, 'anyone') !== 'admitted') return false
  void campaignBlocks.reloadChunks(ctx.blocks, digest)
  return campaignBlocks.isFor(ctx, peer, digest) || agreedCheckpoints.isFor(peer, digest)
}

/** Implements `Requester.onServing`. */
export function recordServing(
  { ctx, campaignBlocks, agreedCheckpoints }: BlockOwners,
  peer: NodeId,
  digest: Digest,
  progress: BlockProgress,
): void {
  const use = campaignBlocks.find(ctx, peer, digest)
  const campaign = use?.campaign ?? agreedCheckpoints.campaignOf(peer, digest)
  if (campaign !== undefined)
    ctx.transfers.onServing(campaign, peer, use?.kind ?? 'checkpoint', digest, progress)
}
