/** The variant of `../aead.ts` for browsers, whose own ciphers are asynchronous. */
import type { KeyObject } from 'node:crypto'
import { gcm } from '@noble/ciphers/aes.js'
import { chacha20poly1305 } from '@noble/ciphers/chacha.js'

const CIPHERS = { 'aes-256-gcm': gcm, 'chacha20-poly1305': chacha20poly1305 }
export type AeadCipher = keyof typeof CIPHERS
type Key = KeyObject | Uint8Array

export const TAG_BYTES = 16

const toBytes = (key: Key): Uint8Array => (key instanceof Uint8Array ? key : key.export())

export function sealAead(
  name: AeadCipher,
  key: Key,
  nonce: Uint8Array,
  aad: Uint8Array,
  plain: readonly Uint8Array[],
): Uint8Array[] {
  return [CIPHERS[name](toBytes(key), nonce, aad).encrypt(Buffer.concat(plain))]
}

export function openAead(
  name: AeadCipher,
  key: Key,
  nonce: Uint8Array,
  aad: Uint8Array,
  sealed: Uint8Array,
): Buffer {
  const { buffer, byteOffset, length } = CIPHERS[name](toBytes(key), nonce, aad).decrypt(sealed)
  return Buffer.from(buffer, byteOffset, length)
}
