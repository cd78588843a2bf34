/**
 * A block is recorded under its consent before it is stored, and the record also gives the requester access to it. So a second
 * record marks the first as unverified until the requester has supplied the bytes. Otherwise a crash during a download would
 * give it another requester's block.
 */
import { partialNameOf } from '@askee/compute-protocol/partial-name'
import type { ConsentInventory, ConsentLimits } from '@askee/consent'
import type { BlockStore, Digest } from '@askee/core'

export function unverifiedMarkOf(digest: Digest): Digest {
  return partialNameOf(`unverified/${digest}`)
}

/** Removes a consent's marked records, and the blocks that only they name. Call it before any download starts. */
export async function discardUnverifiedBlocks(
  { holdings, blocks }: { readonly holdings: ConsentInventory; readonly blocks: BlockStore },
  { tokens }: ConsentLimits,
): Promise<void> {
  const recorded = new Set(holdings.of(tokens))
  for (const digest of recorded) {
    const mark = unverifiedMarkOf(digest)
    if (!recorded.has(mark)) continue
    try {
      if (!holdings.isHeldElsewhere(tokens, digest)) await blocks.remove(digest)
      holdings.drop(tokens, digest)
      holdings.drop(tokens, mark)
    } catch {
      // A full disk must not prevent the start. The mark stays, and still denies access.
    }
  }
}
