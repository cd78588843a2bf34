import type { Random } from '@askee/core'
import type { DeviceKey } from './device-key.ts'
import { memoryCipher } from './memory-cipher.ts'
import { wrappingDeviceKey } from './wrapping.ts'

/**
 * A wrapping key made from a key store secret, with the device key's format. Use it for data that must be restorable
 * elsewhere: the secret is backed up, but the device key is not.
 * @param secret 32 bytes, wiped by the call
 * @throws AskeeError `keys/device-key-file` for another length
 */
export function wrapUnderSecret(secret: Uint8Array, random: Random): DeviceKey {
  return wrappingDeviceKey('software', memoryCipher(secret), random)
}
