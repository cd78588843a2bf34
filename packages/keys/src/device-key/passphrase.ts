import { AskeeError, errorCode, type Random } from '@askee/core'
import { readIfExists, readOrCreate, replaceFile } from '../files.ts'
import type { DeviceKey } from './device-key.ts'
import { DEVICE_KEY_BYTES, inMemoryDeviceKey } from './in-memory.ts'
import { lockWithPassphrase, unlockWithPassphrase } from './passphrase-lock.ts'

const CONTEXT = 'askee/passphrase-device-key/1'

export interface PassphraseDeviceKeyInit {
  /** The file with the salt, parameters and wrapped key. It is created with mode 0600 if missing. */
  readonly path: string
  /** Supplies the passphrase, and is called once. The passphrase is normalized to NFKC and may have at most 1 KiB in UTF-8. */
  readonly passphrase: () => Promise<string>
  readonly random: Random
}

/**
 * Opens or creates a passphrase-protected device key. The key itself is random, so changing the passphrase does not require
 * rewrapping any secret.
 * @throws AskeeError `keys/wrong-passphrase`, `keys/device-key-file` when the file is damaged, `keys/passphrase-size`
 */
export async function openPassphraseDeviceKey(init: PassphraseDeviceKeyInit): Promise<DeviceKey> {
  const { path, random } = init
  const passphrase = await init.passphrase()
  const make = () => lockWithPassphrase(random.bytes(DEVICE_KEY_BYTES), passphrase, CONTEXT, random)
  const file = await readOrCreate(path, make, random)
  return inMemoryDeviceKey('passphrase', await unlock(path, file, passphrase, random), random)
}

/**
 * Atomically replaces the passphrase; the device key stays the same. Copies of the old file still open with the old passphrase.
 * @throws AskeeError as `openPassphraseDeviceKey`
 */
export async function changePassphrase(
  init: PassphraseDeviceKeyInit & { readonly next: () => Promise<string> },
): Promise<void> {
  const { path, random } = init
  const file = await readIfExists(path)
  if (file === undefined) throw new AskeeError('keys/device-key-file', `${path}: there is no such file`)
  const key = await unlock(path, file, await init.passphrase(), random)
  try {
    await replaceFile(path, await lockWithPassphrase(key, await init.next(), CONTEXT, random), random)
  } finally {
    key.fill(0)
  }
}

function unlock(path: string, file: Uint8Array, passphrase: string, random: Random): Promise<Uint8Array> {
  return unlockWithPassphrase(file, passphrase, CONTEXT, random).catch((cause: unknown) => {
    if (errorCode(cause) !== 'keys/locked-file') throw cause
    throw new AskeeError(
      'keys/device-key-file',
      `${path} is damaged. Restore it from a backup: the secrets that it wrapped cannot be read without it.`,
      {},
      { cause },
    )
  })
}
