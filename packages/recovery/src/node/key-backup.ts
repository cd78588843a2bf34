import { existsSync } from 'node:fs'
import { mkdir, readdir, rm } from 'node:fs/promises'
import { AskeeError, type NodeId, renameWithRetry, systemClock, systemRandom } from '@askee/core'
import {
  agentPaths,
  type DeviceKeyChoice,
  initSecretsFolderId,
  keyPaths,
  OWNER_ROOT_SECRET_NAME,
  openDeviceKey,
  PERSONALITY_SECRET_NAME,
  RECOVERY_KEY_SECRET_NAME,
} from '@askee/data-directory'
import {
  backUpKeys,
  type KeyStore,
  openKeyStore,
  PUBLISHED_REVOCATIONS_ENTRY_NAME,
  REVOKED_IDENTITY_ENTRY_NAMES,
  restoreKeys,
  revokeKeysAfterRestore,
} from '@askee/keys'
import { lockDirectory, openGenerationsFile, openStoreKey, saveStoreKey } from '@askee/store'

/**
 * The long-lived secrets, without which a node loses its identity or its data. Rotating keys are excluded, because a backup of
 * them could decrypt old messages after the keys were destroyed.
 */
const REQUIRED_SECRETS = ['node', 'owner', 'store', 'vault', 'audit-subjects', 'compiled'] as const
/**
 * Secrets that are backed up if they exist. The revoked identities of unknown peers are left out, because they would exceed the
 * backup's size limit. Peers broadcast those revocations again within an hour.
 */
const OPTIONAL_SECRETS = [
  OWNER_ROOT_SECRET_NAME,
  PERSONALITY_SECRET_NAME,
  RECOVERY_KEY_SECRET_NAME,
  PUBLISHED_REVOCATIONS_ENTRY_NAME,
  REVOKED_IDENTITY_ENTRY_NAMES.known,
] as const
/** The name of the store key in a backup. In a data directory, the store key has a file of its own. */
const STORE = 'store'

/**
 * Returns the node's long-lived secrets and its store key, encrypted with a passphrase.
 * @throws AskeeError `keys/passphrase-size`
 */
export async function backUpSecrets(
  store: KeyStore,
  storeKey: Uint8Array,
  passphrase: string,
): Promise<Uint8Array> {
  const withStoreKey: KeyStore = {
    ...store,
    read: async (name) => (name === STORE ? Uint8Array.from(storeKey) : store.read(name)),
  }
  const present = await store.names()
  const names = [...REQUIRED_SECRETS, ...OPTIONAL_SECRETS.filter((name) => present.includes(name))]
  return backUpKeys(withStoreKey, names, passphrase, systemRandom)
}

export interface KeyRestoreInit {
  readonly dataDirectory: string
  /** The provider of the new device key, which may differ from the old one. */
  readonly deviceKey: DeviceKeyChoice
  readonly backup: Uint8Array
  readonly passphrase: string
}

/**
 * Restores the keys of a data directory from a key backup, completely or not at all. The restored keys can decrypt the databases
 * of the lost directory. New rotating keys are created, and the lost rotating keys are revoked when the agent first starts.
 * @throws AskeeError `agent/restore-occupied` if the directory already has keys, `store/in-use` if an agent is using the
 * directory, `keys/locked-file` if the backup was changed or damaged, `keys/wrong-passphrase`, `agent/backup-incomplete`, or any
 * error from opening the device key
 */
export async function restoreKeyBackup(init: KeyRestoreInit): Promise<NodeId> {
  await mkdir(init.dataDirectory, { recursive: true, mode: 0o700 })
  const release = lockDirectory(init.dataDirectory)
  const final = agentPaths(init.dataDirectory, 'control.sock')
  const draft = final.keysDraft
  try {
    await assertEmpty(final.keys)
    await rm(draft, { recursive: true, force: true })
    await mkdir(draft, { mode: 0o700 })
    const node = await restoreInto(draft, init)
    // `assertEmpty` has checked that this is at most an empty folder.
    await rm(final.keys, { recursive: true, force: true })
    await renameWithRetry(draft, final.keys)
    return node
  } finally {
    await rm(draft, { recursive: true, force: true })
    release()
  }
}

async function assertEmpty(folder: string): Promise<void> {
  const entries = await readdir(folder).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return []
    throw error
  })
  if (entries.length === 0) return
  throw new AskeeError(
    'agent/restore-occupied',
    `${folder} already holds keys, which are not overwritten. Restore into an empty data directory, or move that folder away first.`,
    { folder },
  )
}

async function restoreInto(folder: string, init: KeyRestoreInit): Promise<NodeId> {
  const paths = { ...agentPaths(init.dataDirectory, 'control.sock'), ...keyPaths(folder) }
  const deviceKey = await openDeviceKey(init.deviceKey, paths, systemRandom)
  try {
    const store = await openKeyStore({ directory: paths.secrets, deviceKey, random: systemRandom })
    // The store key is written to its own file.
    const replace: KeyStore['replace'] = (name, bytes) =>
      name === STORE ? saveStoreKey(deviceKey, paths.storeKey, bytes) : store.replace(name, bytes)
    await restoreKeys({ ...store, replace }, init.backup, init.passphrase, systemRandom)
    const present = await store.names()
    const missing = REQUIRED_SECRETS.filter((name) => name !== STORE && !present.includes(name))
    if (missing.length > 0) {
      const message = `the backup lacks ${missing.join(', ')}; nothing was restored`
      throw new AskeeError('agent/backup-incomplete', message)
    }
    // Read the store key back, to detect an incomplete write.
    const key = await openStoreKey({ deviceKey, random: systemRandom }, { path: paths.storeKey })
    await revokeKeysAfterRestore(store, systemClock.now())
    await initSecretsFolderId(store)
    // Keys without a generations file look like a wiped directory. Here the user starts without databases or restores them.
    if (!existsSync(paths.generations)) {
      openGenerationsFile({ random: systemRandom }, { path: paths.generations, key }).persist()
    }
    return (await store.identity('node')).id
  } finally {
    await deviceKey.close()
  }
}
