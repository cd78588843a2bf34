import { errorCode, type Random } from '@askee/core'
import { type DeviceKey, deviceKeyFromSecret } from '@askee/keys'
import type { KeyWrapping } from '@askee/store'

export interface VaultKey {
  readonly wrapping: KeyWrapping
  /**
   * Whether a vault key is still wrapped by the device key. If so, the vault cannot be restored on another machine until it is
   * rotated.
   */
  isOutdated(): boolean
}

/**
 * Creates the key that wraps the audit vault's keys, from a secret that backups include. Unwrapping falls back to the
 * device key, which older vaults used.
 * @param secret 32 bytes, which this call zeroes
 */
export function openVaultKey(deviceKey: DeviceKey, secret: Uint8Array, random: Random): VaultKey {
  const own = deviceKeyFromSecret(secret, random)
  let outdated = false
  return {
    isOutdated: () => outdated,
    wrapping: {
      wrap: own.wrap,
      async unwrap(wrapped, context) {
        try {
          return await own.unwrap(wrapped, context)
        } catch (error) {
          if (errorCode(error) !== 'keys/wrong-key') throw error
          const key = await deviceKey.unwrap(wrapped, context)
          outdated = true
          return key
        }
      },
    },
  }
}
