import { sharedImageOf } from '@askee/compute-protocol/shared-image'
import type { Digest, NodeId, Timestamp } from '@askee/core'
import type { Campaign } from './campaign.ts'

/** Maps each block (module, shared data, input list or input) to the running campaigns that use it. */
export class CampaignBlockIndex {
  readonly #owners = new Map<Digest, readonly Campaign[]>()

  add(campaign: Campaign): void {
    for (const digest of blocksOf(campaign)) {
      this.#owners.set(digest, [...(this.#owners.get(digest) ?? []), campaign])
    }
  }

  remove(campaign: Campaign): void {
    for (const digest of blocksOf(campaign)) {
      const left = (this.#owners.get(digest) ?? []).filter((owner) => owner !== campaign)
      if (left.length === 0) this.#owners.delete(digest)
      else this.#owners.set(digest, left)
    }
  }

  digests(): readonly Digest[] {
    return [...this.#owners.keys()]
  }

  clear(): void {
    this.#owners.clear()
  }

  /** Whether `peer` works, under a live consent, for a running campaign that the block belongs to. */
  isFor(peer: NodeId, digest: Digest, now: Timestamp): boolean {
    return (this.#owners.get(digest) ?? []).some((campaign) => isActiveWorker(campaign, peer, now))
  }
}

/** Whether the campaign is running, and `peer` works for it under a live consent. */
export function isActiveWorker({ state }: Campaign, peer: NodeId, now: Timestamp): boolean {
  const node = Object.hasOwn(state.nodes, peer) ? state.nodes[peer] : undefined
  if (node === undefined || state.phase !== 'running') return false
  // A node that takes no new work still needs the inputs of the tasks that it holds.
  const isAtWork = node.present || node.inFlight > 0
  return isAtWork && !node.accused && now < node.consentExpires
}

function blocksOf({ signed: { manifest }, inputs, chunks }: Campaign): ReadonlySet<Digest> {
  const image = sharedImageOf(manifest)
  return new Set([manifest.module, manifest.inputs, ...inputs, ...(image ? [image.digest, ...chunks] : [])])
}
