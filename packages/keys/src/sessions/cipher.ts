import { AskeeError } from '@askee/core'
import { openAead, sealAead } from '#aead'
import type { LayerKey, OneWaySessionKeys } from './schedule.ts'

/** Encrypts a message with each layer's key, innermost first. `seq` forms the nonce, so it must never be reused. */
export function encryptAllLayers(
  keys: OneWaySessionKeys,
  seq: number,
  header: Uint8Array,
  plain: Uint8Array,
): readonly Uint8Array[] {
  let sealed: readonly Uint8Array[] = [plain]
  for (let i = keys.length - 1; i >= 0; i--) {
    const { cipher, key, iv } = keys[i] as LayerKey
    sealed = sealAead(cipher, key, nonceOf(iv, seq), header, sealed)
  }
  return sealed
}

/** @throws AskeeError `session/unreadable` */
export function decryptAllLayers(
  keys: OneWaySessionKeys,
  seq: number,
  header: Uint8Array,
  sealed: Uint8Array,
): Uint8Array {
  try {
    let plain = sealed
    for (const { cipher, key, iv } of keys) plain = openAead(cipher, key, nonceOf(iv, seq), header, plain)
    // Return a plain Uint8Array, because a Buffer slices and compares differently.
    return new Uint8Array(plain.buffer, plain.byteOffset, plain.byteLength)
  } catch (cause) {
    throw new AskeeError('session/unreadable', 'the keys of this session cannot decrypt it', {}, { cause })
  }
}

function nonceOf(iv: Uint8Array, seq: number): Uint8Array {
  const nonce = Buffer.from(iv)
  const low = seq % 2 ** 32
  const high = (seq - low) / 2 ** 32
  nonce.writeUInt32BE((nonce.readUInt32BE(4) ^ high) >>> 0, 4)
  nonce.writeUInt32BE((nonce.readUInt32BE(8) ^ low) >>> 0, 8)
  return nonce
}
