import { createHmac, createSecretKey } from 'node:crypto'
import { channel } from 'node:diagnostics_channel'
import type { FileHandle } from 'node:fs/promises'
import { AskeeError, bytesEqual, concat, type Digest, digestToBytes, type Random, utf8 } from '@askee/core'
import { aeadDecrypt, aeadEncryptDetached, NONCE_BYTES, TAG_BYTES } from '../aead.ts'
import { deriveKey } from '../derive-key.ts'
import { type BlockFormat, READ_CHUNK_BYTES, readFully } from './format.ts'
import { splitStream } from './pieces.ts'

const MAGIC = utf8('askeebl1')
const SALT_BYTES = 16
const HEADER_BYTES = MAGIC.byteLength + SALT_BYTES
/** The unit of encryption, so that a byte range can be authenticated without reading the whole block. */
const CHUNK_BYTES = 256 * 1024
const CHUNKS_AT_ONCE = READ_CHUNK_BYTES / CHUNK_BYTES
const SEALED_CHUNK_BYTES = CHUNK_BYTES + TAG_BYTES
export const ENCRYPTED_BLOCK_SUFFIX = '.sealed'
const NAME = /^[0-9a-f]{64}\.sealed$/
/** Reports the size of each chunk that is written or read, so that the process can pace its garbage collector. */
const chunks = channel('askee:bulk-data')

/**
 * Encrypts blocks in chunks with AES-256-GCM. Each file has its own key, derived from the store key, the digest and
 * a salt, so the chunk index can serve as the nonce. Each chunk authenticates the block's digest and length, so
 * chunks cannot be reordered, dropped or taken from another block. File names are keyed hashes of the digests and do
 * not reveal which blocks are stored.
 */
export function createEncryptedBlockFormat(storeKey: Uint8Array, random: Random): BlockFormat {
  const nameKey = createSecretKey(deriveKey(storeKey, 'block-names'))
  const sealingKey = createSecretKey(deriveKey(storeKey, 'blocks'))
  const fileKey = (digest: Digest, salt: Uint8Array) =>
    createHmac('sha256', sealingKey).update(salt).update(digestToBytes(digest)).digest()

  return {
    nameOf: (digest) =>
      `${createHmac('sha256', nameKey).update(digestToBytes(digest)).digest('hex')}${ENCRYPTED_BLOCK_SUFFIX}`,
    owns: (name) => NAME.test(name),
    contentBytes: contentBytesOf,
    fileBytes: (bytes) => HEADER_BYTES + bytes + Math.max(1, Math.ceil(bytes / CHUNK_BYTES)) * TAG_BYTES,

    async *encode(digest, length, pieces, after) {
      const salt = after ? (await readHeader(after.file)).salt : random.bytes(SALT_BYTES)
      const key = fileKey(digest, salt)
      const context = contextOf(digest, length)
      let pending: Uint8Array[] = after ? [] : [concat(MAGIC, salt)]
      let i = (after?.offset ?? 0) / CHUNK_BYTES
      try {
        for await (const chunk of splitStream(pieces, CHUNK_BYTES)) {
          pending.push(...aeadEncryptDetached(key, nonceOf(i++), context, chunk))
          chunks.publish(chunk.byteLength)
          if (i % CHUNKS_AT_ONCE > 0) continue
          yield pending
          for (const written of pending) free(written)
          pending = []
        }
      } catch (error) {
        // A partial file keeps the chunks that have arrived.
        yield pending
        throw error
      }
      yield pending
    },

    async *read(file, digest, offset, length) {
      const { salt, size } = await readHeader(file)
      const key = fileKey(digest, salt)
      const context = contextOf(digest, size)
      const end = Math.min(size, offset + length)
      let buffer: Buffer | undefined
      for (let at = offset; at < end || (size === 0 && at === 0);) {
        const first = Math.floor(at / CHUNK_BYTES)
        const count = Math.min(CHUNKS_AT_ONCE, Math.floor(Math.max(end - 1, 0) / CHUNK_BYTES) - first + 1)
        const position = HEADER_BYTES + first * SEALED_CHUNK_BYTES
        buffer ??= Buffer.allocUnsafeSlow(count * SEALED_CHUNK_BYTES)
        const sealed = await readFully(file, buffer.subarray(0, count * SEALED_CHUNK_BYTES), position)
        for (let i = 0; i < count; i++) {
          const chunk = sealed.subarray(i * SEALED_CHUNK_BYTES, (i + 1) * SEALED_CHUNK_BYTES)
          const plain = aeadDecrypt(key, nonceOf(first + i), context, chunk)
          if (plain === undefined) throw notAuthentic(`its chunk ${first + i} does not authenticate`)
          chunks.publish(plain.byteLength)
          const start = (first + i) * CHUNK_BYTES
          yield plain.subarray(Math.max(at - start, 0), Math.min(end - start, plain.byteLength))
          free(plain)
        }
        at = (first + count) * CHUNK_BYTES
        if (size === 0) return
      }
      if (buffer !== undefined) free(buffer)
    },
  }
}

/** Frees a chunk at once, so that the next one reuses its memory. New pages and garbage collections cost more than the cipher. */
function free({ buffer, byteLength }: Uint8Array): void {
  if (byteLength >= CHUNK_BYTES && byteLength === buffer.byteLength) (buffer as ArrayBuffer).transfer(0)
}

function contentBytesOf(fileBytes: number): number | undefined {
  const sealed = fileBytes - HEADER_BYTES
  const lastChunk = sealed % SEALED_CHUNK_BYTES
  if (sealed < TAG_BYTES || (lastChunk > 0 && lastChunk < TAG_BYTES)) return undefined
  return sealed - Math.ceil(sealed / SEALED_CHUNK_BYTES) * TAG_BYTES
}

async function readHeader(file: FileHandle): Promise<{ salt: Uint8Array; size: number }> {
  const header = await readFully(file, new Uint8Array(HEADER_BYTES), 0)
  const size = contentBytesOf((await file.stat()).size)
  if (size === undefined || !bytesEqual(header.subarray(0, MAGIC.byteLength), MAGIC)) {
    throw notAuthentic('its header or length is invalid')
  }
  return { salt: header.subarray(MAGIC.byteLength), size }
}

function notAuthentic(why: string): AskeeError {
  return new AskeeError('blocks/damaged', why)
}

function nonceOf(index: number): Uint8Array {
  const nonce = new Uint8Array(NONCE_BYTES)
  new DataView(nonce.buffer).setBigUint64(4, BigInt(index))
  return nonce
}

function contextOf(digest: Digest, length: number): Uint8Array {
  const size = new Uint8Array(8)
  new DataView(size.buffer).setBigUint64(0, BigInt(length))
  return concat(digestToBytes(digest), size)
}
