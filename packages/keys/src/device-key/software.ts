import { dirname } from 'node:path'
import { AskeeError, type Random } from '@askee/core'
import { createFileIfAbsent, ensurePrivateFolder, readIfExists } from '../files.ts'
import type { DeviceKey } from './device-key.ts'
import { createInMemoryCipher, DEVICE_KEY_BYTES } from './memory-cipher.ts'
import { deviceKeyFromCipher } from './wrapping.ts'

/**
 * Opens or creates a device key of 32 random bytes in a file of mode 0600. The key protects the agent's other files against
 * someone who copies them without the key file, but not against someone who reads the whole disk. Keep the key file out of
 * backups.
 * @throws AskeeError `keys/device-key-file` if the file is not such a key
 */
export async function openSoftwareDeviceKey(init: {
  readonly path: string
  readonly random: Random
}): Promise<DeviceKey> {
  const { path, random } = init
  let key = await readIfExists(path)
  if (key === undefined) {
    await ensurePrivateFolder(dirname(path))
    key = await createFileIfAbsent(path, random.bytes(DEVICE_KEY_BYTES), random)
  }
  if (key.byteLength !== DEVICE_KEY_BYTES) {
    throw new AskeeError(
      'keys/device-key-file',
      `${path}: expected ${DEVICE_KEY_BYTES} bytes, found ${key.byteLength}. Restore it from a backup: the secrets that it wrapped cannot be read without it.`,
    )
  }
  return deviceKeyFromCipher('software', createInMemoryCipher(key), random)
}
