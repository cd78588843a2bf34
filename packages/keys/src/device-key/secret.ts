import type { Random } from '@askee/core'
import type { DeviceKey } from './device-key.ts'
import { createInMemoryCipher } from './memory-cipher.ts'
import { deviceKeyFromCipher } from './wrapping.ts'

/**
 * Creates a `DeviceKey` from a secret in the key store. Use it to wrap data that must be restorable on another machine: backups
 * include that secret, but not the machine's real device key.
 * @param secret 32 bytes, which this call zeroes
 * @throws AskeeError `keys/device-key-file` if `secret` does not have 32 bytes
 */
export function deviceKeyFromSecret(secret: Uint8Array, random: Random): DeviceKey {
  return deviceKeyFromCipher('software', createInMemoryCipher(secret), random)
}
