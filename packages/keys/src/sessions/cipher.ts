import { createCipheriv, createDecipheriv } from 'node:crypto'
import { AskeeError } from '@askee/core'
import type { LayerKey, OneWaySessionKeys } from './schedule.ts'

const TAG_BYTES = 16
const OPTIONS = { authTagLength: TAG_BYTES }

export function encryptionOverheadBytes(keys: OneWaySessionKeys): number {
  return keys.length * TAG_BYTES
}

/** Encrypts a message with each layer's key, innermost first. `seq` forms the nonce, so it must never be reused. */
export function encryptAllLayers(
  keys: OneWaySessionKeys,
  seq: number,
  header: Uint8Array,
  plain: Uint8Array,
): readonly Uint8Array[] {
  let sealed: readonly Uint8Array[] = [plain]
  for (let i = keys.length - 1; i >= 0; i--) sealed = sealLayer(keys[i] as LayerKey, seq, header, sealed)
  return sealed
}

/**
 * Decrypts all layers.
 * @throws AskeeError `session/unreadable`
 */
export function decryptAllLayers(
  keys: OneWaySessionKeys,
  seq: number,
  header: Uint8Array,
  sealed: Uint8Array,
): Uint8Array {
  try {
    let plain = sealed
    for (const key of keys) plain = openLayer(key, seq, header, plain)
    // Return a plain Uint8Array, because a Buffer slices and compares differently.
    return new Uint8Array(plain.buffer, plain.byteOffset, plain.byteLength)
  } catch (cause) {
    throw new AskeeError('session/unreadable', 'the keys of this session cannot decrypt it', {}, { cause })
  }
}

function sealLayer(
  { cipher: name, key, iv }: LayerKey,
  seq: number,
  header: Uint8Array,
  plain: readonly Uint8Array[],
): readonly Uint8Array[] {
  // Node types the two ciphers differently, but they are used identically here.
  const cipher = createCipheriv(name as 'aes-256-gcm', key, nonceOf(iv, seq), OPTIONS)
  cipher.setAAD(header)
  const sealed = plain.map((part) => cipher.update(part))
  cipher.final()
  return [...sealed, cipher.getAuthTag()]
}

function openLayer(
  { cipher: name, key, iv }: LayerKey,
  seq: number,
  header: Uint8Array,
  sealed: Uint8Array,
): Uint8Array {
  if (sealed.byteLength < TAG_BYTES) throw new RangeError('expected a tag of 16 bytes')
  const end = sealed.byteLength - TAG_BYTES
  const decipher = createDecipheriv(name as 'aes-256-gcm', key, nonceOf(iv, seq), OPTIONS)
  decipher.setAAD(header)
  decipher.setAuthTag(sealed.subarray(end))
  const plain = decipher.update(sealed.subarray(0, end))
  // This verifies the tag. A stream cipher returns no further bytes.
  decipher.final()
  return plain
}

function nonceOf(iv: Uint8Array, seq: number): Uint8Array {
  const nonce = Buffer.from(iv)
  const low = seq % 2 ** 32
  const high = (seq - low) / 2 ** 32
  nonce.writeUInt32BE((nonce.readUInt32BE(4) ^ high) >>> 0, 4)
  nonce.writeUInt32BE((nonce.readUInt32BE(8) ^ low) >>> 0, 8)
  return nonce
}
