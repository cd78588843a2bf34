import { existsSync } from 'node:fs'
import { readdir, realpath, unlink } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { AskeeError, type Random, shellQuote, systemRandom, toFileError } from '@askee/core'
import {
  changePassphrase,
  type DeviceKey,
  deviceKeyFromSecret,
  openKeychainDeviceKey,
  openPassphraseDeviceKey,
  openPkcs11DeviceKey,
  openSoftwareDeviceKey,
} from '@askee/keys'
import { eraseSecondCopy, lockDirectory } from '@askee/store'
import { type AgentPaths, keyPaths } from './paths.ts'
import { readPrivateFile, readSecretFile, unlockWithPassphraseFile } from './secret-file.ts'

export { readSecretFile, unlockWithPassphraseFile }

/** The provider of the device key, which wraps all other keys. */
export type DeviceKeyChoice =
  | { readonly provider: 'software' }
  | { readonly provider: 'keychain' }
  | {
      readonly provider: 'passphrase'
      readonly passphraseFile: string
      /** Receives a warning if the passphrase file unlocks the key only when it is decoded as earlier versions did. */
      readonly onWarning?: (warning: string) => void
    }
  | { readonly provider: 'pkcs11'; readonly module: string; readonly token: string; readonly pinFile: string }
  /** A key that is never stored, so everything that it encrypts is unreadable once the process exits. */
  | { readonly provider: 'memory'; readonly key: Uint8Array }

export type DeviceKeyPaths = Pick<AgentPaths, 'directory' | 'deviceKey' | 'passphraseKey' | 'secrets'>

/** Matches the temporary device key files that a crash left behind. */
const PARTIAL = /^device\.(?:key|passphrase)\.[0-9a-f]+\.partial$/

/**
 * Opens or creates the device key. The caller must hold the directory lock (`lockDirectory`).
 * @throws AskeeError `keys/*` or `agent/secret-file`; `agent/keys-missing` if encrypted secrets exist but the key file is gone
 */
export async function openDeviceKey(
  choice: DeviceKeyChoice,
  paths: DeviceKeyPaths,
  random: Random,
): Promise<DeviceKey> {
  await sweepPartials(paths)
  switch (choice.provider) {
    case 'software':
      await assertNotLost(paths.deviceKey, paths)
      return openSoftwareDeviceKey({ path: paths.deviceKey, random })
    case 'passphrase':
      await assertNotLost(paths.passphraseKey, paths)
      return openWithPassphrase(choice, paths, random)
    case 'keychain':
      return openKeychainDeviceKey({ service: 'askee', ...(await resolveKeychainAccounts(paths)), random })
    case 'pkcs11':
      return openPkcs11DeviceKey({
        module: choice.module,
        tokenLabel: choice.token,
        pin: () => readSecretFile(choice.pinFile),
        keyLabel: 'askee device key',
        random,
      })
    case 'memory':
      return deviceKeyFromSecret(Uint8Array.from(choice.key), random)
  }
}

async function openWithPassphrase(
  { passphraseFile, onWarning }: Extract<DeviceKeyChoice, { provider: 'passphrase' }>,
  { directory, passphraseKey: path }: DeviceKeyPaths,
  random: Random,
): Promise<DeviceKey> {
  const open = (passphrase: string) =>
    openPassphraseDeviceKey({ path, passphrase: async () => passphrase, random })
  if (!existsSync(path)) return open(await readSecretFile(passphraseFile))
  const change = `askee keys passphrase --data ${shellQuote(directory)} --passphrase-file ${shellQuote(passphraseFile)} --new-passphrase-file FILE`
  return unlockWithPassphraseFile(passphraseFile, open, (warning) =>
    onWarning?.(`${warning} Change it: ${change}`),
  )
}

/**
 * Replaces the passphrase of a directory's device key. After a crash, either the old or the new passphrase works, never both.
 * @throws AskeeError `store/in-use` while an agent runs, `keys/wrong-passphrase`, `keys/device-key-file`, `agent/secret-file`
 */
export async function changeDevicePassphrase(init: {
  readonly directory: string
  readonly passphraseFile: string
  readonly newPassphraseFile: string
}): Promise<void> {
  const paths = { directory: init.directory, ...keyPaths(join(init.directory, 'keys')) }
  const path = paths.passphraseKey
  if (!existsSync(path)) {
    const text = `${init.directory} has no passphrase: it was not created with --device-key passphrase`
    throw new AskeeError('keys/device-key-file', text, { path })
  }
  const next = await readSecretFile(init.newPassphraseFile)
  const release = lockDirectory(init.directory)
  try {
    // A leftover of an interrupted change would keep the key under another passphrase.
    await sweepPartials(paths)
    const change = (current: string) =>
      changePassphrase({
        path,
        passphrase: async () => current,
        next: async () => {
          // The copy opens with the old passphrase. The next start makes a new one.
          eraseSecondCopy(path)
          return next
        },
        random: systemRandom,
      })
    await unlockWithPassphraseFile(init.passphraseFile, change, () => {})
  } catch (error) {
    throw toFileError(error, path) ?? error
  } finally {
    release()
  }
}

/**
 * Checks that the passphrase or PIN file is still readable, so that the agent could restart unattended.
 * @throws AskeeError `agent/secret-file`
 */
export async function assertSecretFileReadable(choice: DeviceKeyChoice): Promise<void> {
  if (choice.provider === 'passphrase') await readPrivateFile(choice.passphraseFile)
  if (choice.provider === 'pkcs11') await readSecretFile(choice.pinFile)
}

/**
 * Returns the account name under which the keychain stores a data directory's device key. The name is the directory's real
 * path. Earlier versions used the path as the user typed it, so `formerAccounts` lists such spellings for a directory that
 * already has secrets.
 */
export async function resolveKeychainAccounts(
  paths: Pick<DeviceKeyPaths, 'directory' | 'secrets'>,
): Promise<{ readonly account: string; readonly formerAccounts: readonly string[] }> {
  const account = await realpath(paths.directory).catch(() => resolve(paths.directory))
  const former = new Set([paths.directory, resolve(paths.directory)])
  former.delete(account)
  return { account, formerAccounts: (await holdsSecrets(paths)) ? [...former] : [] }
}

/** Deletes leftover temporary key files. They are not overwritten, because one may be a hard link to the real key. */
async function sweepPartials({ deviceKey }: DeviceKeyPaths): Promise<void> {
  const keys = dirname(deviceKey)
  if (!existsSync(keys)) return
  for (const name of await readdir(keys)) if (PARTIAL.test(name)) await unlink(join(keys, name))
}

async function holdsSecrets({ secrets }: Pick<DeviceKeyPaths, 'secrets'>): Promise<boolean> {
  return existsSync(secrets) && (await readdir(secrets)).some((name) => name.endsWith('.secret'))
}

/** Throws if the device key's file is missing although encrypted secrets exist, which a new key could not decrypt. */
async function assertNotLost(path: string, paths: DeviceKeyPaths): Promise<void> {
  if (existsSync(path) || !(await holdsSecrets(paths))) return
  const text = existsSync(paths.passphraseKey)
    ? `The keys in ${paths.directory} need a passphrase. Repeat the command with --device-key passphrase, and name the file that holds it.`
    : `${path} is missing, but ${paths.secrets} holds secrets that are wrapped with a device key. Put the file back, choose the kind of device key that was used, or restore a backup.`
  throw new AskeeError('agent/keys-missing', text, { path })
}
