import { type SignedManifest, verifyManifest } from '@askee/compute-protocol/manifest'
import { sharedImageOf } from '@askee/compute-protocol/shared-image'
import type { BlockStore, Milliseconds } from '@askee/core'
import type { Router } from '@askee/trust/routing'
import type { Journal, JournaledCampaign, JournaledManifest } from '../journal/journal.ts'
import { pinImage } from '../transfers/shared-image.ts'
import { type Campaign, createCampaign, decodeInputList } from './campaign.ts'

/** Returns a campaign's manifest under the campaign's own id, which for a copy is not the manifest's digest. */
export function readManifest({ id, manifest }: JournaledManifest): SignedManifest {
  return { ...verifyManifest(manifest), id }
}

/** Rebuilds a campaign from its last durable state, and pins its blocks if it is still running. */
export async function restoreCampaign(
  {
    journal,
    blocks,
    router,
  }: { readonly journal: Journal; readonly blocks: BlockStore; readonly router: Router },
  stored: JournaledCampaign,
  silence: Milliseconds,
): Promise<Campaign> {
  const signed = readManifest(stored)
  const { manifest } = signed
  const list = journal.blob(signed.id, manifest.inputs) ?? (await blocks.get(manifest.inputs))
  const inputs = list === undefined ? [] : decodeInputList(list)
  const { submitted, state } = stored
  const campaign = createCampaign(
    { signed, submitted, state, inputs, routes: router.open(manifest.kind) },
    silence,
  )
  if (state.phase !== 'running') return campaign
  const large = inputs.filter((digest) => !journal.holds(signed.id, digest))
  for (const digest of new Set([manifest.module, manifest.inputs, ...large]))
    campaign.unpin.push(blocks.pin(digest))
  const image = sharedImageOf(manifest)
  // Lost shared data, like a lost input, fails the downloads of volunteers and not the start of this node.
  const pinned = image && (await pinImage(blocks, image, campaign.unpin).catch(() => undefined))
  campaign.chunks = pinned?.chunks ?? []
  return campaign
}
