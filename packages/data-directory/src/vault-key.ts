import { errorCode, type Random } from '@askee/core'
import { type DeviceKey, wrapUnderSecret } from '@askee/keys'
import type { KeyWrapping } from '@askee/store'

export interface VaultKey {
  readonly wrapping: KeyWrapping
  /**
   * Whether a key needed the device key to unwrap. The vault must then be rotated, or it could not be restored from
   * a backup.
   */
  isOutdated(): boolean
}

/**
 * The vault's wrapping key, which is a secret that backups include. Older vaults, wrapped by the device key, still
 * open.
 * @param secret wiped by the call
 */
export function openVaultKey(deviceKey: DeviceKey, secret: Uint8Array, random: Random): VaultKey {
  const own = wrapUnderSecret(secret, random)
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
