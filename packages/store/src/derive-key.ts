import { hkdfSync } from 'node:crypto'
import { AskeeError } from '@askee/core'

/** Length of the store key and of every derived key. */
export const KEY_BYTES = 32

/**
 * Derives an independent key from the store key with HKDF-SHA256 (RFC 5869). No salt is needed, because the store
 * key is uniformly random.
 * @param storeKey 32 bytes
 * @param label the key's purpose; the same label gives the same key
 * @throws AskeeError `store/key` when the store key is not 32 bytes
 */
export function deriveKey(storeKey: Uint8Array, label: string): Uint8Array {
  if (storeKey.byteLength !== KEY_BYTES) {
    throw new AskeeError('store/key', `expected a key of ${KEY_BYTES} bytes, received ${storeKey.byteLength}`)
  }
  return new Uint8Array(hkdfSync('sha256', storeKey, new Uint8Array(0), `askee/store/v1/${label}`, KEY_BYTES))
}
