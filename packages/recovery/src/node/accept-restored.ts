import { existsSync, rmSync, statSync } from 'node:fs'
import { basename } from 'node:path'
import { createAuditLog, createLogHealthTracker, openLogStartStore } from '@askee/audit'
import { createConsentRegistry } from '@askee/consent'
import {
  AskeeError,
  type AuditSink,
  errorCode,
  type NodeId,
  silentLogger,
  systemClock,
  systemRandom,
  systemTimers,
} from '@askee/core'
import {
  type AgentPaths,
  agentPaths,
  type DeviceKeyChoice,
  openSecrets,
  refreshKeyCopies,
  STATE_FILES,
  type UnlockedNodeKeys,
} from '@askee/data-directory'
import { revokeKeysAfterRestore } from '@askee/keys'
import {
  AUDIT_MIGRATIONS,
  CONSENT_MIGRATIONS,
  checkDatabase,
  createVault,
  type DatabaseEncryptionOptions,
  lockDirectory,
  openDatabase,
} from '@askee/store'

/** A database, generations file or keys folder whose state differs from what the data directory last recorded. */
export interface DatabaseMismatch {
  readonly name: string
  /**
   * How the database or folder differs from its recorded state.
   * - `plain`: the database is not encrypted
   * - `unknown`: no generation is recorded for the database
   * - `changed`: the generation is current, but the file was modified after the database was closed
   */
  readonly finding: 'older' | 'unknown' | 'missing' | 'plain' | 'changed'
}

export interface AcceptRestoredDataInit {
  readonly dataDirectory: string
  readonly deviceKey: DeviceKeyChoice
  /** The user's reason for accepting the data. The reason is recorded only in this machine's audit log. */
  readonly reason: string
  /** Called with the findings before anything is accepted. Returning false leaves everything unchanged. */
  readonly confirm: (found: readonly DatabaseMismatch[]) => Promise<boolean>
}

export interface AcceptRestoredDataResult {
  readonly node: NodeId
  readonly databases: readonly DatabaseMismatch[]
  /** The consents that were live in the restored data. They are suspended: they may have been revoked after the backup. */
  readonly suspended: readonly string[]
}

const system = { clock: systemClock, random: systemRandom }

/** The fixed explanation that peers receive after a restore. The reason that the user typed stays on this machine. */
const PUBLIC_REASON = 'its owner restored older databases'

/**
 * Marks a data directory's databases as valid in their current state, so that an agent opens them again. This is needed after a
 * restore, an upgrade from a version without encryption, or the loss of the generations file. No agent may run meanwhile.
 *
 * The acceptance is first written to the audit log. Restored consents are suspended before the consent database is accepted, so a
 * crash cannot leave them live. Consents that are granted later get a higher epoch than any published before. At its next start,
 * the agent erases the blocks that no consent covers.
 * @returns null if `confirm` returned false
 * @throws AskeeError `store/in-use`, `agent/no-keys` or `keys/*`
 * @throws AskeeError `store/wrong-key` or `store/swapped` if a file belongs to another store
 * @throws AskeeError `store/damaged` if a database is unreadable. That database is not accepted.
 */
export async function acceptRestoredData(
  init: AcceptRestoredDataInit,
): Promise<AcceptRestoredDataResult | null> {
  const paths = agentPaths(init.dataDirectory, 'control.sock')
  if (!existsSync(paths.secrets)) {
    const message = `${paths.keys} holds no keys: restore them first, with askee keys restore or by hand`
    throw new AskeeError('agent/no-keys', message, { path: paths.keys })
  }
  const release = lockDirectory(init.dataDirectory)
  try {
    const secrets = await openSecrets(init.deviceKey, paths, systemRandom, {
      lostGenerations: 'make',
      olderKeys: 'report',
    })
    try {
      return await acceptWith(secrets, paths, init)
    } finally {
      await secrets.deviceKey.close()
    }
  } finally {
    release()
  }
}

async function acceptWith(
  secrets: UnlockedNodeKeys,
  paths: AgentPaths,
  { confirm, reason }: AcceptRestoredDataInit,
): Promise<AcceptRestoredDataResult | null> {
  const { sealing, node } = secrets
  const records = [paths.audit, paths.consents, paths.witness]
  const databases = [...records, paths.journal, paths.ledger, paths.trust, paths.personality]
  const found = databases.flatMap((path) => inspect(secrets, path))
  if (!existsSync(paths.generations)) found.unshift({ name: basename(paths.generations), finding: 'missing' })
  if (secrets.olderKeys.length > 0) found.unshift({ name: 'keys', finding: 'older' })
  if (found.length === 0) return { node: node.id, databases: [], suspended: [] }
  if (!(await confirm(found))) return null
  const findingOf = (path: string) => found.find(({ name }) => name === basename(path))?.finding
  const plainOption = (path: string) => (findingOf(path) === 'plain' ? 'encrypt' : 'refuse')
  /** Accepts the current state of a database that an agent would refuse to open. If that fails, it stays refused. */
  const acceptDatabase = (path: string): void => {
    if (findingOf(path) === undefined) return
    const undo = sealing.generations?.accept(basename(path))
    try {
      checkDatabase(path, { ...sealing, plain: plainOption(path) })
    } catch (error) {
      undo?.()
      throw error
    }
  }
  sealing.generations?.persist()
  // Older settings are accepted too, but not older restrictions.
  for (const [name, stored] of Object.entries(STATE_FILES))
    if (stored.class === 'irreplaceable') sealing.generations.recordStateDigest(name, undefined)
  acceptDatabase(paths.audit)
  const audit = await openAudit(secrets, paths, sealing)
  const write = (outcome: 'done' | 'failed', content: Record<string, string>) =>
    audit.log.append({ action: 'state.accepted', subject: 'system', outcome, content })
  try {
    const what = found.map(({ name, finding }) => `${name} ${finding}`).join(', ')
    await write('done', { reason, found: what })
    if (secrets.olderKeys.length > 0) {
      // The folder may hold keys that were destroyed after the backup, so all rotating keys are revoked as lost and replaced.
      await revokeKeysAfterRestore(secrets.keyStore, systemClock.now())
      secrets.takeOlderKeys()
      refreshKeyCopies(paths)
    }
    let suspended: readonly string[] = []
    for (const path of databases.slice(1)) {
      try {
        // Suspend before accepting, so that after a crash no agent starts with live consents.
        if (path === paths.consents && findingOf(path) !== undefined)
          suspended = await suspendAfterRestore(
            secrets,
            paths,
            { key: sealing.key, plain: plainOption(path) },
            audit.log,
          )
        acceptDatabase(path)
      } catch (error) {
        await write('failed', { database: basename(path), code: errorCode(error) ?? 'internal' })
        throw error
      }
    }
    // Start a new log, or earlier checkpoints of newer databases would raise an alarm at the next start.
    if (records.some((path) => findingOf(path) !== undefined)) await audit.logStarts.begin(PUBLIC_REASON, [])
    return { node: node.id, databases: found, suspended }
  } finally {
    audit.close()
  }
}

/** Checks a database, and returns the problem that would stop an agent from opening it, if any. */
function inspect({ sealing }: UnlockedNodeKeys, path: string): DatabaseMismatch[] {
  const name = basename(path)
  const seen = sealing.generations?.get(name)
  if (seen === undefined && !existsSync(path)) return []
  const isThere = existsSync(path) && statSync(path).size > 0
  try {
    checkDatabase(path, sealing)
    return []
  } catch (error) {
    const code = errorCode(error)
    if (code === 'store/not-encrypted') return [{ name, finding: 'plain' }]
    if (code === 'store/damaged') return [{ name, finding: 'changed' }]
    if (code !== 'store/rolled-back') throw error
    if (!isThere) return [{ name, finding: 'missing' }]
    return [{ name, finding: seen === undefined ? 'unknown' : 'older' }]
  }
}

export async function openAudit(
  { vaultKey, subjectKey, node, owner }: UnlockedNodeKeys,
  paths: AgentPaths,
  sealing: DatabaseEncryptionOptions,
) {
  const database = openDatabase(paths.audit, AUDIT_MIGRATIONS, sealing)
  try {
    const vault = await createVault({
      ...system,
      database,
      deviceKey: vaultKey.wrapping,
      timers: systemTimers,
    })
    const log = createAuditLog({ ...system, database, vault }, { subjectKey })
    const logStarts = await openLogStartStore({ ...system, log, database, node: node.id, owner })
    const close = (): void => {
      database.close()
      vault.close()
    }
    const health = createLogHealthTracker({
      ...system,
      log,
      database,
      beginnings: logStarts,
      node: node.id,
      logger: silentLogger,
    })
    return { log, logStarts, health, close }
  } catch (error) {
    database.close()
    throw error
  }
}

/**
 * Suspends the restored consents. Any of them may have been revoked after the backup, and peers may know a later consent epoch.
 * @param sealing without `generations` if the database is not accepted yet
 */
export async function suspendAfterRestore(
  { owner, node }: UnlockedNodeKeys,
  paths: AgentPaths,
  sealing: DatabaseEncryptionOptions,
  audit: AuditSink,
): Promise<readonly string[]> {
  // Compiled code is rebuilt from the modules that remain.
  rmSync(paths.compiled, { recursive: true, force: true })
  const database = openDatabase(paths.consents, CONSENT_MIGRATIONS, sealing)
  try {
    const components = { ...system, database, logger: silentLogger, volunteer: owner, audit }
    const registry = createConsentRegistry(components, { subject: node.id })
    const suspended = registry.suspendAfterRestore('it was restored from a copy')
    await registry.history.settled()
    return suspended.map(({ id }) => id)
  } finally {
    database.close()
  }
}
