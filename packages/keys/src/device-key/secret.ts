import type { Random } from '@askee/core'
import type { DeviceKey } from './device-key.ts'
import { createInMemoryCipher } from './memory-cipher.ts'
import { deviceKeyFromCipher } from './wrapping.ts'

/**
 * Creates a `DeviceKey` from a key store secret, for wrapping data that must be restorable on another machine: backups
 * include the secret but not the real device key.
 * @param secret 32 bytes, which this call zeroes
 * @throws AskeeError `keys/device-key-file` for another length
 */
export function deviceKeyFromSecret(secret: Uint8Array, random: Random): DeviceKey {
  return deviceKeyFromCipher('software', createInMemoryCipher(secret), random)
}
