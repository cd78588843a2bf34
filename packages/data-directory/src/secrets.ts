import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { AskeeError, errorCode, orUndefined, type Random } from '@askee/core'
import { type DeviceKey, type Identity, type KeyStore, openKeyStore } from '@askee/keys'
import {
  type DatabaseEncryptionOptions,
  type GenerationsFile,
  openGenerationsFile,
  openStoreKey,
} from '@askee/store'
import { DamageReport } from './damage-report.ts'
import { type DeviceKeyChoice, openDeviceKey } from './device-key.ts'
import { refreshKeyCopies } from './key-copies.ts'
import { createKeyRollbackGuard } from './key-files.ts'
import { migratePlaintextSeed } from './migrations/keys.ts'
import type { AgentPaths } from './paths.ts'
import { openVaultKey, type VaultKey } from './vault-key.ts'

export interface UnlockedNodeKeys {
  readonly deviceKey: DeviceKey
  readonly keyStore: KeyStore
  readonly node: Identity
  /** The identity of the machine's user. */
  readonly owner: Identity
  /** The MAC key of the compiled-module cache. It is passed only to this agent's wardens. */
  readonly compiledKey: Uint8Array
  /** The HMAC key with which the audit log pseudonymizes its subjects. */
  readonly subjectKey: Uint8Array
  /** Wraps the keys of the audit log's vault. */
  readonly vaultKey: VaultKey
  /** The store key and the generations file, which encrypt all databases and the block store and detect their rollback. */
  readonly sealing: DatabaseEncryptionOptions & { readonly generations: GenerationsFile }
  /**
   * The key files that were rolled back. Empty unless the `olderKeys` option is `report`. While this list is not empty, changes
   * to secrets are not recorded for rollback detection.
   */
  readonly olderKeys: readonly string[]
  /** Makes the next start accept the rolled-back key files as current. */
  readonly takeOlderKeys: () => void
  /** Receives the damage that is found when files are opened with these keys. */
  readonly damage: DamageReport
}

const KEY_BYTES = 32
/**
 * The secrets that are created before any database. If one of them goes missing later, it is not recreated, because a new
 * secret would change the node's identity.
 */
const REQUIRED_SECRETS = ['node', 'owner', 'audit-subjects'] as const

export interface SecretsInit {
  /**
   * What to do if keys exist but the rollback record (the generations file) is missing. `make` starts a new record, for
   * a user who restored the databases on purpose. Default: `refuse`.
   */
  readonly lostGenerations?: 'refuse' | 'make'
  /** What to do if key files were rolled back. `report` opens them anyway, so that the user can be asked. Default: `refuse`. */
  readonly olderKeys?: 'refuse' | 'report'
  /** What to do with a secret or a generations file that cannot be decrypted. Default: `refuse`. */
  readonly damaged?: 'refuse' | 'set-aside'
}

/**
 * Unlocks the secrets of a data directory, or creates them if the directory is new.
 *
 * Unencrypted identity seeds from an earlier version of Askee are imported only if the directory has never had a database.
 *
 * Each database and secret is listed in the generations file before it is created, so a partly wiped directory is not mistaken
 * for a new one.
 * @throws AskeeError `keys/*`, `store/wrong-key`, `store/damaged` or `agent/secret-file`
 * @throws AskeeError `agent/keys-missing` if data exists without its keys
 * @throws AskeeError `agent/generations-missing` if keys exist without the generations file
 * @throws AskeeError `store/rolled-back` if a secret is outdated or missing, or has reappeared after its deletion
 */
export async function openSecrets(
  choice: DeviceKeyChoice,
  paths: AgentPaths,
  random: Random,
  init: SecretsInit = {},
): Promise<UnlockedNodeKeys> {
  return openSecretsWithDeviceKey(await openDeviceKey(choice, paths, random), paths, random, init)
}

/**
 * Like `openSecrets`, but takes a device key that is already open. If this function fails, it closes the device key. Otherwise
 * the caller must close the key later.
 */
export async function openSecretsWithDeviceKey(
  deviceKey: DeviceKey,
  paths: AgentPaths,
  random: Random,
  init: SecretsInit,
): Promise<UnlockedNodeKeys> {
  try {
    return await openWith(deviceKey, paths, random, init)
  } catch (error) {
    await deviceKey.close().catch(() => undefined)
    throw error
  }
}

async function openWith(
  deviceKey: DeviceKey,
  paths: AgentPaths,
  random: Random,
  { lostGenerations = 'refuse', olderKeys = 'refuse', damaged = 'refuse' }: SecretsInit,
): Promise<UnlockedNodeKeys> {
  const unrecorded = await openKeyStore({ directory: paths.secrets, deviceKey, random })
  const damage = new DamageReport(paths)
  if (damaged === 'set-aside' && existsSync(paths.storeKey))
    await setAsideUnreadable(deviceKey, unrecorded, paths, random, damage)
  const storedNames = await unrecorded.names()
  const isNew = !existsSync(paths.generations)
  if (isNew && storedNames.length > 0 && lostGenerations === 'refuse') throw generationsMissing(paths)
  if (!existsSync(paths.storeKey) && (!isNew || storedNames.length > 0)) throw keysMissing(paths, ['store'])
  const key = await openStoreKey({ deviceKey, random }, { path: paths.storeKey })
  const generations = openGenerationsFile({ random }, { path: paths.generations, key, hasSecondCopy: true })
  // With `make`, the file is written only after the user confirms.
  if (isNew && lostGenerations === 'refuse') generations.persist()
  if (generations.names().length > 0 || (isNew && storedNames.length > 0)) {
    const missing = REQUIRED_SECRETS.filter((name) => !storedNames.includes(name))
    if (missing.length > 0) throw keysMissing(paths, missing)
  }
  // Write nothing before the user has confirmed.
  const files =
    isNew && lostGenerations === 'make'
      ? undefined
      : await createKeyRollbackGuard({ deviceKey, random, generations }, paths, unrecorded)
  const older = olderKeys === 'report' ? ((await files?.older()) ?? []) : []
  const keys = files === undefined || older.length > 0 ? unrecorded : await files.open()
  await migratePlaintextSeed(keys, 'node', paths.rawNodeKey)
  await migratePlaintextSeed(keys, 'owner', paths.rawOwnerKey)
  if (keys !== unrecorded) refreshKeyCopies(paths)
  const onLostCommits = (log: string): void => {
    orUndefined(() => damage.setAside(log, 'copy'))
    damage.add(log, 'changes-lost')
  }
  return {
    deviceKey,
    damage,
    keyStore: keys,
    node: await keys.identity('node'),
    owner: await keys.identity('owner'),
    compiledKey: await keys.secret('compiled', KEY_BYTES),
    subjectKey: await keys.secret('audit-subjects', KEY_BYTES),
    vaultKey: openVaultKey(deviceKey, await keys.secret('vault', KEY_BYTES), random),
    sealing: { key, generations, late: true, onLostCommits },
    olderKeys: older,
    takeOlderKeys: () => files?.forget(),
  }
}

async function setAsideUnreadable(
  deviceKey: DeviceKey,
  store: KeyStore,
  paths: AgentPaths,
  random: Random,
  damage: DamageReport,
): Promise<void> {
  // This proves that the device key is the right one.
  const key = await openStoreKey({ deviceKey, random }, { path: paths.storeKey })
  for (const name of await store.names()) {
    await store.read(name).catch(() => {
      if ([...REQUIRED_SECRETS, 'vault'].includes(name)) throw keysMissing(paths, [name])
      const path = join(paths.secrets, `${name}.secret`)
      damage.setAside(path)
      damage.add(path, 'rebuilt', ['all'])
    })
  }
  try {
    openGenerationsFile({ random }, { path: paths.generations, key })
  } catch (error) {
    if (errorCode(error) !== 'store/damaged') throw error
    damage.setAside(paths.generations)
  }
}

function keysMissing(paths: AgentPaths, missing: readonly string[]): AskeeError {
  const text = `${paths.keys} lacks the keys ${missing.join(', ')} for the data in ${paths.directory}. Put them back, or restore them from a backup with askee keys restore. To start with a new ID, use another data directory.`
  return new AskeeError('agent/keys-missing', text, { missing })
}

function generationsMissing({ generations, directory }: AgentPaths): AskeeError {
  const text = `${generations} is missing. This file detects a rollback of the databases in ${directory}. Somebody emptied the directory or restored an old copy of it. Put the file back. If you did this yourself and want to accept the data as it is: askee data accept-restored`
  return new AskeeError('agent/generations-missing', text, { path: generations })
}
