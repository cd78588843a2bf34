import { storeAndPinBlock } from '@askee/compute-protocol/pinned-block'
import {
  encodeChunkList,
  IMAGE_CHUNK_BYTES,
  type ImageRef,
  readChunkDigests,
  sizeOfChunk,
} from '@askee/compute-protocol/shared-image'
import { AskeeError, type BlockStore, type Digest, isDiskFull } from '@askee/core'
import { MAX_SHARED_BYTES } from '@askee/sandbox'
import { splitStream } from '@askee/store'

/** Number of chunks written concurrently, so that their disk syncs overlap. */
const CONCURRENT_WRITES = 8

/**
 * Stores a stream as the chunks of an image, holding only a few in memory. Chunks that are already stored are not written again.
 * @param limit the capacity of the store, in bytes
 * @throws AskeeError `compute/shared`, before reading anything if the image is too large; `blocks/full`
 */
export async function storeImage(
  blocks: BlockStore,
  { length, pieces }: { readonly length: number; readonly pieces: AsyncIterable<Uint8Array> },
  limit: number,
): Promise<ImageRef> {
  assertFits(blocks, length, limit)
  const chunks: Digest[] = []
  const unpin: (() => void)[] = []
  const writes: Promise<void>[] = []
  const write = async (chunk: Uint8Array, index: number): Promise<void> => {
    unpin.push(await storeAndPinBlock(blocks, chunk, async () => (chunks[index] = await blocks.put(chunk))))
  }
  let isOutOfSpace = false
  try {
    let received = 0
    for await (const chunk of splitStream(pieces, IMAGE_CHUNK_BYTES)) {
      const written = write(chunk, received / IMAGE_CHUNK_BYTES)
      // It is awaited later; until then a failure must not count as unhandled.
      written.catch(() => undefined)
      received += chunk.byteLength
      if (writes.push(written) > CONCURRENT_WRITES) await writes.shift()
    }
    await Promise.all(writes)
    if (received !== length) {
      throw new AskeeError('compute/shared', `expected ${length} bytes of shared data, received ${received}`)
    }
    return { digest: await blocks.put(encodeChunkList(chunks)), bytes: length }
  } catch (error) {
    isOutOfSpace = isDiskFull(error)
    throw error
  } finally {
    await Promise.allSettled(writes)
    for (const release of unpin) release()
    // Chunks that a running campaign has pinned stay.
    if (isOutOfSpace) await Promise.allSettled(Object.values(chunks).map((chunk) => blocks.remove(chunk)))
  }
}

function assertFits(blocks: BlockStore, length: number, limit: number): void {
  if (!Number.isInteger(length) || length < 1 || length > MAX_SHARED_BYTES) {
    const text = `expected shared data of 1 byte to ${MAX_SHARED_BYTES / 1024 ** 3} GiB, received ${length} bytes`
    throw new AskeeError('compute/shared', text)
  }
  const needed = Math.floor(length / IMAGE_CHUNK_BYTES) * blocks.diskBytes(IMAGE_CHUNK_BYTES)
  if (needed <= limit) return
  throw new AskeeError(
    'compute/shared',
    `the shared data needs ${Math.ceil(needed / 1e6)} MB on disk, but the agent stores at most ${Math.floor(limit / 1e6)} MB: start it with a larger --storage-gb`,
  )
}

/**
 * Pins the blocks of an image.
 * @param unpin collects the functions that unpin the blocks; the caller must run them even if pinning fails
 * @returns the digests of the chunks, and whether all chunks are stored
 * @throws AskeeError `compute/shared` if the chunk list is missing
 */
export async function pinImage(
  blocks: BlockStore,
  image: ImageRef,
  unpin: (() => void)[],
): Promise<{ readonly chunks: readonly Digest[]; readonly isComplete: boolean }> {
  unpin.push(blocks.pin(image.digest))
  const chunks = await readChunkDigests(blocks, image)
  let isComplete = true
  for (const [index, chunk] of chunks.entries()) {
    unpin.push(blocks.pin(chunk))
    isComplete &&= (await blocks.sizeOf(chunk)) === sizeOfChunk(image, index)
  }
  return { chunks, isComplete }
}
