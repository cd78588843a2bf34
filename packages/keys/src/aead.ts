import { createCipheriv, createDecipheriv, type KeyObject } from 'node:crypto'

export type AeadCipher = 'aes-256-gcm' | 'chacha20-poly1305'
type Key = KeyObject | Uint8Array

export const TAG_BYTES = 16
const OPTIONS = { authTagLength: TAG_BYTES }

/** Encrypts the concatenation of `plain`. Returns the ciphertext in the same parts, followed by the tag. */
export function sealAead(
  name: AeadCipher,
  key: Key,
  nonce: Uint8Array,
  aad: Uint8Array,
  plain: readonly Uint8Array[],
): Uint8Array[] {
  // Node types the two ciphers differently, but they are used identically here.
  const cipher = createCipheriv(name as 'aes-256-gcm', key, nonce, OPTIONS).setAAD(aad)
  const sealed = plain.map((part) => cipher.update(part))
  cipher.final()
  return [...sealed, cipher.getAuthTag()]
}

/** Decrypts a ciphertext that is followed by its tag. Throws if authentication fails. */
export function openAead(
  name: AeadCipher,
  key: Key,
  nonce: Uint8Array,
  aad: Uint8Array,
  sealed: Uint8Array,
): Buffer {
  if (sealed.byteLength < TAG_BYTES) throw new RangeError('expected a tag of 16 bytes')
  const end = sealed.byteLength - TAG_BYTES
  const decipher = createDecipheriv(name as 'aes-256-gcm', key, nonce, OPTIONS).setAAD(aad)
  decipher.setAuthTag(sealed.subarray(end))
  const plain = decipher.update(sealed.subarray(0, end))
  // This verifies the tag. A stream cipher returns no further bytes.
  decipher.final()
  return plain
}
