import { readdir, readFile, unlink } from 'node:fs/promises'
import { join } from 'node:path'
import { AskeeError, type Random, toHex } from '@askee/core'
import { type DeviceKey, type KeyStore, openKeyStore } from '@askee/keys'
import {
  eraseSecondCopy,
  type FolderRollbackRecord,
  type GenerationsFile,
  refreshSecondCopy,
  writeSecondCopy,
} from '@askee/store'
import type { AgentPaths } from './paths.ts'

/** The name under which the generations file records the secrets folder, for rollback detection. */
const FOLDER = 'keys/secrets'
const SUFFIX = '.secret'
/** The name of the secret that holds the secrets folder's random ID. Restoring a key backup creates a new ID. */
const EPOCH = 'epoch'
const EPOCH_BYTES = 16
/** Matches the names of rotating keys, which end in a key ID. They reveal an old copy: a freshly restored folder has none. */
const ROTATING = /\.[0-9a-f]{32}$/

export interface KeyRollbackGuardComponents {
  readonly deviceKey: DeviceKey
  readonly random: Random
  readonly generations: GenerationsFile
}

/** Rollback detection for the wrapped secrets of a data directory. */
export interface KeyRollbackGuard {
  /** Lists the key files that were rolled back, are missing, or reappeared after their deletion. */
  older(): Promise<readonly string[]>
  /**
   * Opens the key store. Every later change to the store is recorded for rollback detection.
   * @throws AskeeError `store/rolled-back` if a key file is outdated, or a decryption error if a key file is damaged
   */
  open(): Promise<KeyStore>
  /** Makes the next `open` accept the key files as they are. Call it only on the user's explicit command. */
  forget(): void
}

/** Gives a new secrets folder a random ID, by which rollback detection distinguishes the new folder from an old copy. */
export async function initSecretsFolderId(store: KeyStore): Promise<void> {
  await store.secret(EPOCH, EPOCH_BYTES)
}

/**
 * Sets up rollback detection for the secrets folder.
 * @param store a key store that is open on that folder
 */
export async function createKeyRollbackGuard(
  { deviceKey, random, generations }: KeyRollbackGuardComponents,
  { secrets }: Pick<AgentPaths, 'secrets'>,
  store: KeyStore,
): Promise<KeyRollbackGuard> {
  const nameOf = (file: string): string => file.slice(0, -SUFFIX.length)
  if (generations.folder(FOLDER, '').known() === 'none') await initSecretsFolderId(store)
  const epoch = await readSecret(store, secrets, EPOCH)
  const record: FolderRollbackRecord = generations.folder(FOLDER, epoch === undefined ? '' : toHex(epoch))
  const older = (found: ReadonlyMap<string, Uint8Array>): readonly string[] => {
    if (record.known() !== 'another') return record.differing(found)
    // A freshly restored folder has no rotating keys, so one that does is an old copy.
    return epoch === undefined
      ? [`${EPOCH}${SUFFIX}`]
      : [...found.keys()].filter((file) => ROTATING.test(nameOf(file)))
  }
  return {
    older: async () => older(await readAll(secrets)),
    async open() {
      const found = await readAll(secrets)
      // Decrypt first, so that damage is reported as such and not as a rollback.
      for (const file of older(found)) if (found.has(file)) await readSecret(store, secrets, nameOf(file))
      const [first] = record.known() === 'another' ? older(found) : []
      if (first !== undefined) {
        const text = `${join(secrets, first)} does not match the keys that this data directory last used. Put the newest copy of the folder back. If you restored this copy yourself: askee data accept-restored`
        throw new AskeeError('store/rolled-back', text, { path: secrets })
      }
      for (const file of record.check(found)) await unlink(join(secrets, file))
      const changing: FolderRollbackRecord['changing'] = (file, next) => {
        const path = join(secrets, file)
        if (next === null) eraseSecondCopy(path)
        const changed = record.changing(file, next)
        if (next !== null) writeSecondCopy(path, next)
        return (now) => {
          // A concurrent write may have prevailed.
          if (now !== null) refreshSecondCopy(path, now)
          changed(now)
        }
      }
      return openKeyStore({ directory: secrets, deviceKey, random, record: { changing } })
    },
    forget: () => record.forget(),
  }
}

/** Adds the file's path to errors. */
function readSecret(store: KeyStore, folder: string, name: string): Promise<Uint8Array | undefined> {
  return store.read(name).catch((cause: unknown) => {
    if (!(cause instanceof AskeeError)) throw cause
    const path = join(folder, `${name}${SUFFIX}`)
    throw new AskeeError(cause.code, `${path}: ${cause.message}`, { path }, { cause })
  })
}

async function readAll(folder: string): Promise<Map<string, Uint8Array>> {
  const names = (await readdir(folder)).filter((name) => name.endsWith(SUFFIX))
  const read = async (name: string) => [name, new Uint8Array(await readFile(join(folder, name)))] as const
  return new Map(await Promise.all(names.map(read)))
}
