import { createSecretKey, type KeyObject } from 'node:crypto'
import { AskeeError, concat, type Random, sha256 } from '@askee/core'
import { openAead, sealAead } from '#aead'
import type { DeviceKey } from './device-key.ts'
import { deviceKeyFromCipher, KEY_ID_BYTES, type WrappingCipher } from './wrapping.ts'

export const DEVICE_KEY_BYTES = 32

/**
 * Creates a `DeviceKey` from a secret in the key store. Use it to wrap data that must be restorable on another machine: backups
 * include that secret, but not the machine's real device key.
 * @param secret 32 bytes, which this call zeroes
 * @throws AskeeError `keys/device-key-file` if `secret` does not have 32 bytes
 */
export function deviceKeyFromSecret(secret: Uint8Array, random: Random): DeviceKey {
  return inMemoryDeviceKey('software', secret, random)
}

/** AES-256-GCM with a key in this process's memory. The given bytes are wiped, so OpenSSL holds the only copy. */
export function inMemoryDeviceKey(
  provider: DeviceKey['provider'],
  key: Uint8Array,
  random: Random,
): DeviceKey {
  if (key.byteLength !== DEVICE_KEY_BYTES) {
    throw new AskeeError(
      'keys/device-key-file',
      `expected ${DEVICE_KEY_BYTES} bytes, received ${key.byteLength}`,
    )
  }
  const digest = sha256('askee/device-key/id/1\0', key)
  let secretKey: KeyObject | undefined = createSecretKey(key)
  key.fill(0)
  const requireKey = (): KeyObject => {
    if (secretKey === undefined) throw new AskeeError('keys/closed', 'the device key was closed')
    return secretKey
  }
  const cipher: WrappingCipher = {
    keyId: new Uint8Array(digest.subarray(0, KEY_ID_BYTES)),
    seal: async (nonce, aad, secret) =>
      concat(...sealAead('aes-256-gcm', requireKey(), nonce, aad, [secret])),
    open: async (nonce, aad, sealed) =>
      new Uint8Array(openAead('aes-256-gcm', requireKey(), nonce, aad, sealed)),
    async close() {
      secretKey = undefined
    },
  }
  return deviceKeyFromCipher(provider, cipher, random)
}
