import { AskeeError, errorText, fromHex, type Random, toHex } from '@askee/core'
import type { DeviceKey } from './device-key.ts'
import { DEVICE_KEY_BYTES, inMemoryDeviceKey } from './in-memory.ts'

const OTHER_PROVIDERS = 'choose the passphrase, pkcs11 or software provider'

export interface KeychainInit {
  /** The service name of the keychain entry. Each installation has its own. */
  readonly service: string
  /** The keychain account name. If it is a path, it must be canonical, so that every spelling finds the same key. */
  readonly account: string
  /**
   * Account names that earlier versions used. If `account` has no key, the first key found under these names is copied to
   * `account`. The old entry is kept, because another installation may use it.
   */
  readonly formerAccounts?: readonly string[]
  readonly random: Random
}

/**
 * Opens or creates a device key in the system keychain: macOS Keychain, Windows Credential Manager or the Linux
 * Secret Service. The Linux kernel keyring is never used, because it is lost at reboot.
 * @throws AskeeError `keys/no-keychain` if there is none, it is locked, or its library does not load
 */
export async function openKeychainDeviceKey(init: KeychainInit): Promise<DeviceKey> {
  const text = await loadOrCreate(init)
  if (!/^[0-9a-f]{64}$/.test(text)) {
    throw new AskeeError(
      'keys/device-key-file',
      `the keychain's entry ${init.service}/${init.account} is not a device key. Restore it, or use another account name.`,
    )
  }
  return inMemoryDeviceKey('keychain', fromHex(text), init.random)
}

async function loadOrCreate(init: KeychainInit): Promise<string> {
  const { AsyncEntry } = await loadLibrary()
  try {
    const entryOf = (account: string) =>
      new AsyncEntry(init.service, account, { linux: { store: 'secret-service' } })
    const entry = entryOf(init.account)
    const existing = await entry.getPassword()
    if (existing !== null) return existing
    let key: string | null = null
    for (const account of init.formerAccounts ?? []) key ??= (await entryOf(account).getPassword()) ?? null
    // Stored as text, which every system's keychain tool can show and restore.
    await entry.setPassword(key ?? toHex(init.random.bytes(DEVICE_KEY_BYTES)))
    const saved = await entry.getPassword()
    if (saved === null) throw new TypeError('the entry was not saved')
    return saved
  } catch (cause) {
    throw new AskeeError(
      'keys/no-keychain',
      `no keychain can be used here (${errorText(cause)}). Unlock it and try again, or ${OTHER_PROVIDERS}.`,
      {},
      { cause },
    )
  }
}

async function loadLibrary(): Promise<typeof import('@napi-rs/keyring')> {
  try {
    return await import('@napi-rs/keyring')
  } catch (cause) {
    const remedy =
      process.platform === 'win32'
        ? 'It needs VCRUNTIME140.dll, which Windows does not include. Install the Microsoft Visual C++ Redistributable'
        : 'Install Askee again with its optional packages'
    const text = `the keychain's library does not load. ${remedy}, or ${OTHER_PROVIDERS}.`
    throw new AskeeError('keys/no-keychain', text, {}, { cause })
  }
}
