import {
  AskeeError,
  type BlockStore,
  BoundedMap,
  type Digest,
  digestToBytes,
  domainHash,
  fromHex,
  toHex,
} from '@askee/core'
import type { SharedImageReader } from '@askee/sandbox'
import type { Manifest } from './manifest.ts'

/** An image is stored as blocks of this size; the last one may be shorter. */
export const IMAGE_CHUNK_BYTES = 1024 * 1024
/** Size of the pieces in which an image reader decrypts and caches data. */
const PIECE_BYTES = 256 * 1024
const CACHED_PIECES = 128

export interface ImageRef {
  /** Digest of the chunk list: the block that holds the 32-byte digests of the chunks, in order. */
  readonly digest: Digest
  /** Size of the image. */
  readonly bytes: number
}

export function sharedImageOf(manifest: Manifest): ImageRef | undefined {
  return manifest.v === 3 ? manifest.shared : undefined
}

/**
 * Returns the digest that identifies a campaign's program in commitments and receipts. Without shared data, this is the
 * module's digest. Otherwise it is a hash of the module's and the shared data's digests, because results depend on both.
 */
export function programDigestOf(manifest: Manifest): Digest {
  const image = sharedImageOf(manifest)
  if (image === undefined) return manifest.module
  return domainHash('askee/program/1', digestToBytes(manifest.module), digestToBytes(image.digest))
}

export function sizeOfChunkList({ bytes }: Pick<ImageRef, 'bytes'>): number {
  return 32 * Math.ceil(bytes / IMAGE_CHUNK_BYTES)
}

export function sizeOfChunk({ bytes }: ImageRef, index: number): number {
  return Math.min(IMAGE_CHUNK_BYTES, bytes - index * IMAGE_CHUNK_BYTES)
}

export function encodeChunkList(chunks: readonly Digest[]): Uint8Array {
  return fromHex(chunks.join(''))
}

/** @throws AskeeError `compute/shared` if the list does not have one digest for each chunk */
export function decodeChunkList(image: ImageRef, list: Uint8Array): Digest[] {
  if (list.byteLength !== sizeOfChunkList(image)) {
    const text = `expected a chunk list of ${sizeOfChunkList(image)} bytes for ${image.bytes} bytes of shared data, received ${list.byteLength}`
    throw new AskeeError('compute/shared', text)
  }
  return Array.from(
    { length: list.byteLength / 32 },
    (_, i) => toHex(list.subarray(32 * i, 32 * i + 32)) as Digest,
  )
}

/** Reads the digests of an image's chunks from the local store. @throws AskeeError `compute/shared` */
export async function readChunkDigests(blocks: BlockStore, image: ImageRef): Promise<Digest[]> {
  const list = await blocks.get(image.digest)
  if (list === undefined) throw imageNotStoredError(image)
  return decodeChunkList(image, list)
}

/** Opens an image in the local store. Opening and reading throw AskeeError `compute/shared` if a block is missing. */
export async function openImage(blocks: BlockStore, image: ImageRef): Promise<SharedImageReader> {
  return createImageReader(image, await readChunkDigests(blocks, image), (...range) =>
    blocks.readRange(...range),
  )
}

/** Reads an image from its chunks, and caches the most recently used pieces. */
export function createImageReader(
  image: ImageRef,
  chunks: readonly Digest[],
  readRange: BlockStore['readRange'],
): SharedImageReader {
  const cache = new BoundedMap<number, Uint8Array>(CACHED_PIECES)
  const pieceAt = async (start: number): Promise<Uint8Array> => {
    const chunk = chunks[Math.floor(start / IMAGE_CHUNK_BYTES)] as Digest
    const length = Math.min(PIECE_BYTES, image.bytes - start)
    const piece = cache.get(start) ?? (await readRange(chunk, start % IMAGE_CHUNK_BYTES, length))
    if (piece?.byteLength !== length) throw imageNotStoredError(image)
    cache.set(start, piece)
    return piece
  }
  return {
    size: image.bytes,
    async read(offset, length) {
      const end = Math.min(image.bytes, offset + length)
      const parts: Promise<Uint8Array>[] = []
      for (let start = offset - (offset % PIECE_BYTES); Math.max(start, offset) < end; start += PIECE_BYTES) {
        parts.push(pieceAt(start).then((piece) => piece.subarray(Math.max(0, offset - start), end - start)))
      }
      return parts.length === 1 ? (parts[0] as Promise<Uint8Array>) : Buffer.concat(await Promise.all(parts))
    },
  }
}

export function imageNotStoredError({ digest }: ImageRef): AskeeError {
  return new AskeeError(
    'compute/shared',
    `the shared data ${digest} is not completely stored here. Send it again; if the agent's storage is too small for it and the inputs together, raise --storage-gb.`,
  )
}
