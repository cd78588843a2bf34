import { readdir, unlink } from 'node:fs/promises'
import { join } from 'node:path'
import { AskeeError, type Random } from '@askee/core'
import type { DeviceKey } from '../device-key/device-key.ts'
import {
  createFileIfAbsent,
  ensurePrivateFolder,
  eraseFile,
  readIfExists,
  replaceFile,
  TEMPORARY_SUFFIX,
} from '../files.ts'
import { type Identity, identityFromSeed } from '../identity.ts'

/** Named secrets, stored on disk wrapped by the device key. */
export interface KeyStore {
  /**
   * Returns the named secret, creating it from `length` random bytes if missing. Concurrent callers get the same value.
   * @throws AskeeError `keys/secret-length` if the stored one has another length, and what `DeviceKey.unwrap` throws
   */
  secret(name: string, length: number): Promise<Uint8Array>
  /** Returns the named secret, or undefined if it does not exist. */
  read(name: string): Promise<Uint8Array | undefined>
  /** Stores 1 byte to 64 KiB under a name, atomically and durably. */
  replace(name: string, bytes: Uint8Array): Promise<void>
  /** Overwrites and deletes a secret. An earlier copy of its file can still be decrypted with the device key. */
  destroy(name: string): Promise<void>
  /** The names of all stored secrets, sorted. */
  names(): Promise<string[]>
  /** Returns the named Ed25519 identity, creating it if missing. */
  identity(name: string): Promise<Identity>
}

/** An observer that the key store notifies before every change to one of its files, for rollback detection. */
export interface FileChangeObserver {
  /**
   * Called before a file is written with the contents `next`, or removed if `next` is null.
   * @returns a function to call afterwards with the file's actual contents
   */
  changing(file: string, next: Uint8Array | null): (now: Uint8Array | null) => void
}

export interface KeyStoreInit {
  /** A dedicated folder, created with mode 0700. Only one process may open it at a time. */
  readonly directory: string
  readonly deviceKey: DeviceKey
  readonly random: Random
  readonly record?: FileChangeObserver
}

const SEED_BYTES = 32
const SUFFIX = '.secret'
const NAME = /^[a-z0-9][a-z0-9.-]{0,79}$/

function contextOf(name: string): string {
  return `askee/key-store/1/${name}`
}

function fileOf(directory: string, name: string): string {
  if (NAME.test(name)) return join(directory, `${name}${SUFFIX}`)
  throw new AskeeError(
    'keys/secret-name',
    `expected 1 to 80 of a–z, 0–9, dot and hyphen, received ${JSON.stringify(name.slice(0, 100))}`,
  )
}

/** Opens the key store in a folder and removes temporary files left by a crash. */
export async function openKeyStore(init: KeyStoreInit): Promise<KeyStore> {
  const { directory, deviceKey, random, record } = init
  await ensurePrivateFolder(directory)
  for (const entry of await readdir(directory)) {
    if (entry.endsWith(TEMPORARY_SUFFIX)) await unlink(join(directory, entry))
  }

  const changing = (name: string, next: Uint8Array | null): ((now: Uint8Array | null) => void) =>
    record?.changing(`${name}${SUFFIX}`, next) ?? (() => undefined)
  const read = async (name: string): Promise<Uint8Array | undefined> => {
    const wrapped = await readIfExists(fileOf(directory, name))
    return wrapped === undefined ? undefined : deviceKey.unwrap(wrapped, contextOf(name))
  }
  /** Stores `bytes` unless the secret exists, and returns the stored value. */
  const create = async (name: string, bytes: Uint8Array): Promise<Uint8Array> => {
    const wrapped = await deviceKey.wrap(bytes, contextOf(name))
    const path = fileOf(directory, name)
    const changed = changing(name, wrapped)
    const stored = await createFileIfAbsent(path, wrapped, random)
    changed(stored)
    return deviceKey.unwrap(stored, contextOf(name))
  }

  const secret = async (name: string, length: number): Promise<Uint8Array> => {
    const stored = (await read(name)) ?? (await create(name, random.bytes(length)))
    if (stored.byteLength === length) return stored
    throw new AskeeError(
      'keys/secret-length',
      `the secret "${name}" has ${stored.byteLength} bytes, expected ${length}`,
    )
  }

  return {
    secret,
    read,
    async replace(name, bytes) {
      const path = fileOf(directory, name)
      const wrapped = await deviceKey.wrap(bytes, contextOf(name))
      const changed = changing(name, wrapped)
      await replaceFile(path, wrapped, random)
      changed(wrapped)
    },
    async destroy(name) {
      const path = fileOf(directory, name)
      let changed: ReturnType<typeof changing> | undefined
      try {
        changed = changing(name, null)
      } catch {
        // A full disk must not prevent destroying a key, so record the change afterwards, when there is space. If
        // the process is killed in between, the next check reports a rollback (docs/security/threat-model.md).
      }
      await eraseFile(path)
      changed ??= changing(name, null)
      changed(null)
    },
    names: () => namesIn(directory),
    identity: async (name) => identityFromSeed(await secret(name, SEED_BYTES)),
  }
}

async function namesIn(directory: string): Promise<string[]> {
  const names = (await readdir(directory))
    .filter((entry) => entry.endsWith(SUFFIX))
    .map((entry) => entry.slice(0, -SUFFIX.length))
  return names.filter((name) => NAME.test(name)).sort()
}
