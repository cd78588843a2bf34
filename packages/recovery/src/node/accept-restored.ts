import { existsSync, rmSync, statSync } from 'node:fs'
import { basename } from 'node:path'
import { AUDIT_MIGRATIONS, createAuditLog, type LogStartStore, openLogStartStore } from '@askee/audit'
import { CONSENT_MIGRATIONS, createConsentRegistry } from '@askee/consent'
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
import type { DeviceKeyChoice } from '@askee/data-directory'
import { type AgentPaths, agentPaths, openSecrets, type UnlockedNodeKeys } from '@askee/data-directory'
import { revokeKeysAfterRestore } from '@askee/keys'
import { checkDatabase, createVault, lockDirectory, openDatabase } from '@askee/store'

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
  /**
   * The consents that were live in the restored data. They are suspended, because they may have been revoked after the backup.
   */
  readonly suspended: readonly string[]
}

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
    throw new AskeeError(
      'agent/no-keys',
      `${paths.keys} holds no keys: restore them first, with askee keys restore or by hand`,
      { path: paths.keys },
    )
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
  const found = databases.flatMap((path) => inspect(secrets, path, paths))
  if (!existsSync(paths.generations)) found.unshift({ name: basename(paths.generations), finding: 'missing' })
  if (secrets.olderKeys.length > 0) found.unshift({ name: 'keys', finding: 'older' })
  if (found.length === 0) return { node: node.id, databases: [], suspended: [] }
  if (!(await confirm(found))) return null
  sealing.generations?.persist()
  acceptDatabase(secrets, paths.audit, paths, found)
  const audit = await openAudit(secrets, paths)
  const write = (outcome: 'done' | 'failed', content: Record<string, string>) =>
    audit.log.append({ action: 'state.accepted', subject: 'system', outcome, content })
  try {
    const what = found.map(({ name, finding }) => `${name} ${finding}`).join(', ')
    await write('done', { reason, found: what })
    if (secrets.olderKeys.length > 0) await acceptKeys(secrets)
    let suspended: readonly string[] = []
    for (const path of databases.slice(1)) {
      try {
        // Suspend before accepting, so that after a crash no agent starts with live consents.
        if (path === paths.consents) suspended = await suspendAfterRestore(secrets, paths, found, audit.log)
        acceptDatabase(secrets, path, paths, found)
      } catch (error) {
        await write('failed', { database: basename(path), code: errorCode(error) ?? 'internal' })
        throw error
      }
    }
    // Start a new log, or earlier checkpoints of newer databases would raise an alarm at the next start.
    const signed = records.map((path) => basename(path))
    if (found.some(({ name }) => signed.includes(name))) await audit.beginnings.begin(PUBLIC_REASON, [])
    return { node: node.id, databases: found, suspended }
  } finally {
    audit.close()
  }
}

/** Whether the agent opens this database with the `late` option of `openDatabase`, which defers syncing commits to disk. */
function isRecordedLate(path: string, { journal, trust, personality }: AgentPaths): boolean {
  return path === journal || path === trust || path === personality
}

/** Checks a database, and returns the problem that would stop an agent from opening it, if any. */
function inspect({ sealing }: UnlockedNodeKeys, path: string, paths: AgentPaths): DatabaseMismatch[] {
  const name = basename(path)
  const seen = sealing.generations?.get(name)
  if (seen === undefined && !existsSync(path)) return []
  const isThere = existsSync(path) && statSync(path).size > 0
  try {
    checkDatabase(path, { ...sealing, late: isRecordedLate(path, paths) })
    return []
  } catch (error) {
    switch (errorCode(error)) {
      case 'store/not-encrypted':
        return [{ name, finding: 'plain' }]
      case 'store/damaged':
        return [{ name, finding: 'changed' }]
      case 'store/rolled-back':
        return [{ name, finding: isThere ? (seen === undefined ? 'unknown' : 'older') : 'missing' }]
      default:
        throw error
    }
  }
}

/**
 * Accepts a database's current state as valid, if an agent would otherwise refuse to open that database.
 * @throws AskeeError if that fails; the database then stays refused
 */
function acceptDatabase(
  { sealing }: UnlockedNodeKeys,
  path: string,
  paths: AgentPaths,
  found: readonly DatabaseMismatch[],
): void {
  const finding = found.find(({ name }) => name === basename(path))?.finding
  if (finding === undefined) return
  const undo = sealing.generations?.accept(basename(path))
  try {
    const plain = finding === 'plain' ? 'encrypt' : 'refuse'
    checkDatabase(path, { ...sealing, plain, late: isRecordedLate(path, paths) })
  } catch (error) {
    undo?.()
    throw error
  }
}

/**
 * Accepts a restored keys folder. The folder may hold keys that were destroyed after the backup, so all rotating keys are revoked
 * as lost and are replaced.
 */
async function acceptKeys({ keyStore, takeOlderKeys }: UnlockedNodeKeys): Promise<void> {
  await revokeKeysAfterRestore(keyStore, systemClock.now())
  takeOlderKeys()
}

async function openAudit(
  { sealing, vaultKey, subjectKey, node, owner }: UnlockedNodeKeys,
  paths: AgentPaths,
): Promise<{ readonly log: AuditSink; readonly beginnings: LogStartStore; readonly close: () => void }> {
  const [clock, random, timers] = [systemClock, systemRandom, systemTimers]
  const database = openDatabase(paths.audit, AUDIT_MIGRATIONS, sealing)
  try {
    const vault = await createVault({ database, deviceKey: vaultKey.wrapping, clock, random, timers })
    const log = createAuditLog({ database, vault, clock, random }, { subjectKey })
    return {
      log,
      beginnings: await openLogStartStore({ log, database, node: node.id, owner, clock, random }),
      close: () => {
        database.close()
        vault.close()
      },
    }
  } catch (error) {
    database.close()
    throw error
  }
}

/**
 * Suspends the restored consents. Any of them may have been revoked after the backup, and peers may know a later consent epoch.
 * The consent database is not accepted yet, so it is opened without the rollback check.
 */
async function suspendAfterRestore(
  { sealing, owner, node }: UnlockedNodeKeys,
  paths: AgentPaths,
  found: readonly DatabaseMismatch[],
  audit: AuditSink,
): Promise<readonly string[]> {
  const finding = found.find(({ name }) => name === basename(paths.consents))?.finding
  if (finding === undefined) return []
  // Compiled code is rebuilt from the modules that remain.
  rmSync(paths.compiled, { recursive: true, force: true })
  const plain = finding === 'plain' ? 'encrypt' : 'refuse'
  const database = openDatabase(paths.consents, CONSENT_MIGRATIONS, { key: sealing.key, plain })
  try {
    const registry = createConsentRegistry(
      {
        database,
        clock: systemClock,
        random: systemRandom,
        logger: silentLogger,
        volunteer: owner,
        audit,
      },
      { subject: node.id },
    )
    const suspended = registry.suspendAfterRestore('its record was restored from a copy')
    await registry.history.settled()
    return suspended.map(({ id }) => id)
  } finally {
    database.close()
  }
}
