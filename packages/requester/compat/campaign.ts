import type { BlockStore, Digest } from '@askee/core'
import type { Campaign } from '../src/campaigns/campaign.ts'
import type { Journal } from '../src/journal/journal.ts'

export * from '../src/campaigns/campaign.ts'

/** @deprecated Use `openInput`. */
export async function readInput(
  { journal, blocks }: { readonly journal: Journal; readonly blocks: BlockStore },
  { signed, inputs }: Campaign,
  task: number,
): Promise<Uint8Array> {
  const digest = inputs[task] as Digest
  const input = journal.blob(signed.id, digest) ?? (await blocks.get(digest))
  if (input === undefined) throw new Error('the input is no longer stored')
  return input
}
