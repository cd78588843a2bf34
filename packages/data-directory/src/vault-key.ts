import { errorCode, type Random } from '@askee/core'
import { type DeviceKey, deviceKeyFromSecret } from '@askee/keys'
import type { KeyWrapper } from '@askee/store'

export interface VaultKey {
  readonly wrapping: KeyWrapper
  /**
   * Whether one of the audit vault's keys was found to be still wrapped by the device key. If so, the vault cannot be restored
   * on another machine until its keys are rotated.
   */
  isOutdated(): boolean
}

/**
 * Creates the key that wraps the audit vault's keys. The key comes from `secret`, which is included in backups. Older vaults
 * wrapped their keys with the device key, so unwrapping falls back to `deviceKey`.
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
