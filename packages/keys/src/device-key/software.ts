import { AskeeError, type Random } from '@askee/core'
import { readOrCreate } from '../files.ts'
import type { DeviceKey } from './device-key.ts'
import { DEVICE_KEY_BYTES, inMemoryDeviceKey } from './in-memory.ts'

/**
 * Opens or creates a device key of 32 random bytes in a file of mode 0600. It protects the agent's other files if they are
 * copied without the key file, but not against someone who reads the whole disk. Keep the key file out of backups.
 * @throws AskeeError `keys/device-key-file` if the file is not such a key
 */
export async function openSoftwareDeviceKey(init: {
  readonly path: string
  readonly random: Random
}): Promise<DeviceKey> {
  const { path, random } = init
  const key = await readOrCreate(path, () => random.bytes(DEVICE_KEY_BYTES), random)
  if (key.byteLength !== DEVICE_KEY_BYTES) {
    throw new AskeeError(
      'keys/device-key-file',
      `${path}: expected ${DEVICE_KEY_BYTES} bytes, found ${key.byteLength}. Restore it from a backup: the secrets that it wrapped cannot be read without it.`,
    )
  }
  return inMemoryDeviceKey('software', key, random)
}
