import { AskeeError, availableDiskBytes, type DiskClaim, isDiskFull, toFileError } from '@askee/core'
import type { BlockIndex } from './block-index.ts'
import type { ByteChunkStream } from './pieces.ts'

/**
 * Evicts the least recently used blocks until the disk can take `bytes` more. Evicts nothing if that would not be enough.
 * @param evict deletes a block, and removes it from the index even if that fails
 */
export async function evictForDiskSpace(
  directory: string,
  bytes: number,
  index: BlockIndex,
  evict: (name: string) => Promise<unknown>,
): Promise<void> {
  const missing = bytes - availableDiskBytes(directory)
  if (missing <= 0 || missing > index.unpinnedBytes) return
  // Some file systems report freed space late, which must not cost all blocks.
  const keptBytes = index.unpinnedBytes - 2 * missing
  for (const name of index.unpinned()) {
    await evict(name)
    if (index.unpinnedBytes <= keptBytes || availableDiskBytes(directory) >= bytes) return
  }
}

/** Passes on the pieces of a write, and reports each to the write's claim. */
export async function* reportingTo(claim: DiskClaim, pieces: ByteChunkStream): AsyncGenerator<Uint8Array> {
  for await (const piece of pieces) {
    yield piece
    claim.wrote(piece.byteLength)
  }
}

/** Rethrows a lack of disk space as `blocks/full` with `{ disk: true }`, and any other error unchanged. */
export function rethrowAsBlockError(directory: string, error: unknown): never {
  if (!isDiskFull(error)) throw error
  const { message } = toFileError(error, directory) ?? (error as Error)
  throw new AskeeError('blocks/full', message, { disk: true }, { cause: error })
}
