import { AskeeError, type BlockStore, type Digest } from '@askee/core'

/** Maximum attempts to write and pin a block, because concurrent writes may evict it before it is pinned. */
const ATTEMPTS = 3

/**
 * Stores a block and protects it from eviction until the returned function is called.
 * @param put stores the block; by default locally, without announcing it
 * @throws AskeeError `blocks/full`
 */
export async function storeAndPinBlock(
  blocks: BlockStore,
  bytes: Uint8Array,
  put: (bytes: Uint8Array) => Promise<Digest> = (block) => blocks.put(block),
): Promise<() => void> {
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const digest = await put(bytes)
    const unpin = blocks.pin(digest)
    // Another write may have evicted it before the pin.
    if (await blocks.has(digest)) return unpin
    unpin()
  }
  const text = `${bytes.byteLength} bytes could not be stored: other blocks need the space`
  throw new AskeeError('blocks/full', text)
}
