import { createHash, hash } from 'node:crypto'
import type { Digest } from '../ids.ts'

/** Returns the SHA-256 hash of the concatenated parts, as bytes. Text is hashed as UTF-8. */
export function sha256(...parts: readonly (Uint8Array | string)[]): Buffer {
  const state = createHash('sha256')
  for (const part of parts) state.update(part)
  return state.digest()
}

/** Returns the SHA-256 digest of `bytes`, which is also their block id. */
export function digestOf(bytes: Uint8Array): Digest {
  return hash('sha256', bytes, 'hex') as Digest
}

/**
 * Returns a domain-separated SHA-256. The hashed bytes are `domain`, a zero byte, and then each part preceded by its length
 * as a big-endian u32.
 */
export function domainHash(domain: string, ...parts: readonly Uint8Array[]): Digest {
  // Hash one buffer: an extra call to the hash costs more than copying the parts.
  let length = Buffer.byteLength(domain) + 1
  for (const part of parts) length += 4 + part.byteLength
  const bytes = Buffer.alloc(length)
  let at = bytes.write(domain) + 1
  for (const part of parts) {
    at = bytes.writeUInt32BE(part.byteLength, at)
    bytes.set(part, at)
    at += part.byteLength
  }
  return digestOf(bytes)
}
