import { existsSync } from 'node:fs'
import { mkdir, open, readdir } from 'node:fs/promises'
import { basename, join, resolve } from 'node:path'
import {
  AskeeError,
  assertDiskSpace,
  isDigest,
  type NodeId,
  silentLogger,
  systemClock,
  systemRandom,
  type Timestamp,
} from '@askee/core'
import {
  type AgentPaths,
  agentPaths,
  type DeviceKeyChoice,
  eraseData,
  listBackedUpAs,
  openSecrets,
} from '@askee/data-directory'
import { encodePaperKey, type Identity } from '@askee/keys'
import { createBlockStore, lockDirectory } from '@askee/store'
import type { FailoverAppointment } from '../control-records.ts'
import { findAppointment } from '../election.ts'
import type { BackupEntry } from '../generation.ts'
import { type FoundBackup, findNewestBackup, readBackupEntry } from '../read.ts'
import { createBackupCipher } from '../sealing.ts'
import { type AcceptRestoredDataResult, acceptRestoredData } from './accept-restored.ts'
import { BACKUP_HOSTING_FILE } from './backup-hosting.ts'
import {
  initialBackupState,
  initialTargetState,
  MAX_BACKUP_TARGETS,
  openBackupStateFile,
  readIfIntact,
} from './backup-state.ts'
import { restoreKeyBackup } from './key-backup.ts'
import { openLeaseFile } from './lease-file.ts'
import { databasePaths, KEYS_ENTRY_NAME, type SnapshotSection } from './snapshot.ts'
import { withBackupTargets } from './targets.ts'

/** The quotas for hosting other nodes' backups. They are not restored, because the user may have withdrawn one since. */
const HOSTING_STATE_ENTRY = `remembered/${BACKUP_HOSTING_FILE}.sealed`

export interface RestoreNodeInit {
  /** The data directory to create. It must be empty or missing. */
  readonly dataDirectory: string
  /** The provider of the new device key, which may differ from the old one. */
  readonly deviceKey: DeviceKeyChoice
  /** The recovery key. */
  readonly key: Identity
  /** Backup targets: folders, node IDs or addresses. */
  readonly places: readonly string[]
  /** The standby appointment, if this machine is a standby that is taking over. */
  readonly appointment?: FailoverAppointment
}

export interface RestoredNode {
  readonly node: NodeId
  /** The time of the backup. Later changes are lost. */
  readonly at: Timestamp
  /** Consents that the user must resume, because any of them may have been revoked after the backup. */
  readonly suspended: AcceptRestoredDataResult['suspended']
  /** Messages about problems with the backup targets. */
  readonly problems: readonly string[]
}

/**
 * Recreates a lost data directory from the newest backup, completely or not at all.
 * @throws AskeeError `agent/restore-occupied`, `recovery/alive`, `recovery/nothing`, `recovery/damaged`, `store/in-use`, or any
 * error from opening the device key
 */
export async function restoreNode(init: RestoreNodeInit): Promise<RestoredNode> {
  await assertEmptyFolder(init.dataDirectory)
  return withBackupTargets(init.places, init.key, async (targets) => {
    const sealing = createBackupCipher(init.key, systemRandom)
    const found = await findNewestBackup(targets, sealing)
    // A standby needs no liveness check, because the lease already excludes other machines.
    if (init.appointment !== undefined) return restoreFromBackup(found, init)
    for (const target of found.places) {
      if (!(await target.seesOwner())) continue
      throw new AskeeError(
        'recovery/alive',
        `${found.generation.node} runs on another computer now: ${target.name} is connected to it. An agent never runs on two computers. Stop that agent. If that computer is lost, try again in a few minutes.`,
      )
    }
    // Adopt the appointment, so that this machine competes for the lease with any standby. A host with an older
    // version does not support that request.
    const appointment = await findAppointment(found.places, sealing).catch(() => undefined)
    return restoreFromBackup(found, { ...init, ...(appointment && { appointment }) })
  })
}

/**
 * Restores a given backup, without checking whether the node runs elsewhere.
 * @param blocks with the value `read`, inputs and results are verified but not stored. Restore drills use this, because a second
 * copy may not fit on the disk.
 */
export async function restoreFromBackup(
  found: FoundBackup,
  init: RestoreNodeInit,
  blocks: 'write' | 'read' = 'write',
): Promise<RestoredNode> {
  const { dataDirectory, key } = init
  // No socket is opened, and a drill's longer path might exceed the limit for socket paths.
  const paths = agentPaths(dataDirectory, 'control.sock')
  const sealing = createBackupCipher(key, systemRandom)
  const problems = new Set(found.problems)
  const read = (entry: BackupEntry): AsyncGenerator<Uint8Array> =>
    readBackupEntry(found, sealing, entry, (_place, _piece, { message }) => problems.add(message))
  // Check again, because an agent may have started there during the search.
  await assertEmptyFolder(dataDirectory)
  const release = lockDirectory(dataDirectory)
  try {
    try {
      // Twice, because accepting the databases may rewrite them.
      const databaseBytes = partsOf(found, 'database').reduce((sum, [, { bytes }]) => sum + bytes, 0)
      assertDiskSpace(paths.directory, 2 * databaseBytes)
      await writeFiles(paths, found, read)
    } finally {
      release()
    }
    if (found.generation.entries.some(({ name }) => name === HOSTING_STATE_ENTRY)) {
      problems.add(
        'the restored agent no longer keeps backups for other computers, because you may have revoked that since the backup. To keep them again: askee recovery keep-for COMPUTER',
      )
    }
    const keys = found.generation.entries.find(({ name }) => name === KEYS_ENTRY_NAME)
    const backup = new Uint8Array(Buffer.concat(keys === undefined ? [] : await Array.fromAsync(read(keys))))
    const node = await restoreKeyBackup({ ...init, backup, passphrase: encodePaperKey(key) })
    await writeRest(init, paths, found, read, blocks)
    const accepted = await acceptRestoredData({
      ...init,
      reason: `restored from the backup of ${new Date(found.generation.at).toISOString()}`,
      confirm: async () => true,
    })
    return { node, at: found.generation.at, suspended: accepted?.suspended ?? [], problems: [...problems] }
  } catch (error) {
    // The directory was empty, so erase the partial restore. This is refused if an agent has locked it since.
    eraseData(resolve(dataDirectory))
    throw error
  }
}

export async function assertEmptyFolder(folder: string): Promise<void> {
  if (!existsSync(folder) || (await readdir(folder)).length === 0) return
  throw new AskeeError(
    'agent/restore-occupied',
    `${folder} is not empty, and nothing is overwritten. Restore into another folder, or move that one away first.`,
    { folder },
  )
}

type Read = (entry: BackupEntry) => AsyncIterable<Uint8Array>

/** The entries of one section of a backup, each with its name within that section. */
function partsOf({ generation }: FoundBackup, part: SnapshotSection): [name: string, entry: BackupEntry][] {
  const entries = generation.entries.filter(({ name }) => name.startsWith(`${part}/`))
  return entries.map((entry) => [entry.name.slice(part.length + 1), entry])
}

/** Writes the databases and state files, which are still encrypted with the store key. */
async function writeFiles(paths: AgentPaths, found: FoundBackup, read: Read): Promise<void> {
  const known = databasePaths(paths).map((path) => basename(path))
  for (const [name, entry] of partsOf(found, 'database')) {
    // Skip databases of a newer version.
    if (known.includes(name)) await writeFile(join(paths.directory, name), read(entry))
  }
  for (const part of listBackedUpAs('sealed-files')) {
    await mkdir(paths[part], { recursive: true, mode: 0o700 })
    for (const [name, entry] of partsOf(found, part)) {
      if (entry.name !== HOSTING_STATE_ENTRY) await writeFile(join(paths[part], basename(name)), read(entry))
    }
  }
}

async function writeFile(path: string, pieces: AsyncIterable<Uint8Array>): Promise<void> {
  const file = await open(path, 'wx', 0o600)
  try {
    await file.writeFile(pieces)
    await file.sync()
  } finally {
    await file.close()
  }
}

/** Restores the list of backup targets, large results, and the inputs of running campaigns. */
async function writeRest(
  { deviceKey, places, appointment }: RestoreNodeInit,
  paths: AgentPaths,
  found: FoundBackup,
  read: Read,
  blocks: 'write' | 'read',
): Promise<void> {
  const secrets = await openSecrets(deviceKey, paths, systemRandom)
  try {
    for (const part of listBackedUpAs('own-blocks')) {
      const sealing = { key: secrets.sealing.key, random: systemRandom }
      const options = { directory: paths[part], maxBytes: Number.POSITIVE_INFINITY, sealing }
      const store = await createBlockStore({ clock: systemClock }, options)
      for (const [digest, entry] of partsOf(found, part)) {
        // An empty entry was deleted during the backup, because its campaign had ended.
        if (!isDigest(digest) || entry.bytes === 0) continue
        if (blocks === 'write') await store.receive(digest, entry.bytes, read(entry))
        else for await (const _ of read(entry));
      }
    }
    const base = { paths, secrets, random: systemRandom, logger: silentLogger }
    if (appointment !== undefined) openLeaseFile(base).write({ appointment, renewed: null, isOver: false })
    const file = openBackupStateFile(base)
    const known = readIfIntact(file)?.places.map(({ place }) => place) ?? []
    const all = [...new Set([...places, ...known])].slice(0, MAX_BACKUP_TARGETS)
    // Later than the lost machine, even if its clock was ahead.
    const since = Math.max(systemClock.now(), found.generation.machine.since + 1)
    const targets = all.map((target) => initialTargetState(target, since))
    file.write({ ...initialBackupState(systemRandom, since), places: targets })
  } finally {
    await secrets.deviceKey.close()
  }
}
