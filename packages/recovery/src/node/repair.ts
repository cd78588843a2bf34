import { existsSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { DamageView } from '@askee/client'
import { AskeeError, silentLogger, systemClock, systemRandom } from '@askee/core'
import {
  agentPaths,
  classifyFile,
  type DeviceKeyChoice,
  isDataDirectory,
  LOST_STATE_DIGEST,
  openSecrets,
  openStateFile,
  refreshKeyCopies,
  restoreKeyFiles,
  STATE_FILES,
  type StateFileName,
} from '@askee/data-directory'
import { revokeKeysAfterRestore } from '@askee/keys'
import { closeAdmission } from '@askee/requester'
import { type DatabaseEncryptionOptions, lockDirectory } from '@askee/store'
import { z } from 'zod'
import { openAudit, suspendAfterRestore } from './accept-restored.ts'
import { openAuditLogNames } from './audit-log-names.ts'
import { readIfIntact, type StateFileContext } from './backup-state.ts'
import { acceptDatabase, isDatabaseDamaged, replaceDatabase } from './damaged-databases.ts'
import { databasePaths } from './snapshot.ts'

export interface RepairInit {
  readonly dataDirectory: string
  readonly deviceKey: DeviceKeyChoice
}

/** The explanation that the log's witnesses receive. */
const PUBLIC_REASON = 'its owner repaired damaged data'

/**
 * Checks a data directory and treats each damaged file according to its class. Damaged files are moved to `set-aside`.
 * A file is accepted only after its fallback is stored, so an interrupted repair widens nothing and can be repeated.
 * @returns all damage that the owner has yet to acknowledge
 * @throws AskeeError `store/in-use`, `agent/no-keys`, `file/*`; `agent/keys-missing` or `keys/*` if a long-lived key is lost
 * together with its copy
 */
export async function repairData({ dataDirectory, deviceKey }: RepairInit): Promise<readonly DamageView[]> {
  if (!isDataDirectory(dataDirectory))
    throw new AskeeError(
      'agent/no-keys',
      `${dataDirectory} holds no data of Askee. Name the folder with --data.`,
    )
  const paths = agentPaths(dataDirectory, 'control.sock')
  const release = lockDirectory(dataDirectory)
  try {
    rmSync(paths.repairRequested, { force: true })
    restoreKeyFiles(paths)
    const secrets = await openSecrets(deviceKey, paths, systemRandom, {
      lostGenerations: 'make',
      olderKeys: 'report',
      damaged: 'set-aside',
    })
    try {
      const base = { paths, secrets, random: systemRandom, logger: silentLogger }
      const isUnrecorded = !existsSync(paths.generations)
      if (isUnrecorded || secrets.olderKeys.length > 0)
        await replaceRotatingKeys(base, isUnrecorded ? paths.generations : paths.secrets)
      repairStateFiles(base)
      const damaged = databasePaths(paths).filter((path) => isUnrecorded || isDatabaseDamaged(secrets, path))
      await repairDatabases(base, damaged)
      rmSync(paths.repairNeeded, { force: true })
      return secrets.damage.list()
    } finally {
      await secrets.deviceKey.close()
    }
  } finally {
    release()
  }
}

function pause(base: StateFileContext): void {
  const file = openStateFile(base, 'governor', z.unknown())
  // Reading first sets a damaged file aside.
  file.read()
  file.write({ wish: { type: 'pause', since: systemClock.now(), until: null } })
}

/** The key store may hold keys that were destroyed since, and may have lost paranoid mode. */
async function replaceRotatingKeys(base: StateFileContext, cause: string): Promise<void> {
  const { secrets, paths } = base
  pause(base)
  secrets.damage.add(cause, 'paused')
  await revokeKeysAfterRestore(secrets.keyStore, systemClock.now())
  secrets.takeOlderKeys()
  refreshKeyCopies(paths)
}

function repairStateFiles(base: StateFileContext): void {
  const { damage, sealing } = base.secrets
  for (const name of Object.keys(STATE_FILES) as StateFileName[]) {
    const path = join(base.paths.remembered, `${name}.sealed`)
    const isLost = openStateFile(base, name, z.unknown()).read() === 'damaged'
    const stopsWork = ({ file, outcome }: DamageView): boolean =>
      file === damage.fileOf(path) && outcome === 'work-stopped'
    if (damage.list().some(stopsWork)) {
      pause(base)
      damage.add(path, 'paused', ['all'])
    }
    if (isLost) {
      for (const file of [path, `${path}.copy`]) damage.setAside(file)
      sealing.generations.recordStateDigest(
        name,
        STATE_FILES[name].fallback === 'turn-off' ? LOST_STATE_DIGEST : undefined,
      )
    }
    damage.remove(stopsWork)
  }
}

async function repairDatabases(base: StateFileContext, damaged: readonly string[]): Promise<void> {
  const { secrets, paths } = base
  const lost = new Map(damaged.map((path) => [path, replaceDatabase(secrets, path)]))
  /** A replaced database is not accepted yet, so it is opened without the rollback check. */
  const sealingOf = (path: string): DatabaseEncryptionOptions =>
    lost.has(path) ? { key: secrets.sealing.key } : secrets.sealing
  const audit = await openAudit(secrets, paths, sealingOf(paths.audit))
  const suspend = () => suspendAfterRestore(secrets, paths, sealingOf(paths.consents), audit.log)

  async function applyFallback(path: string): Promise<DamageView['outcome']> {
    const stored = classifyFile(basename(path))
    if (stored?.fallback === 'suspend-consents') return suspend().then(() => 'consents-suspended')
    if (
      stored?.fallback === 'close-admission' &&
      closeAdmission(paths.journal, sealingOf(paths.journal), !lost.has(paths.journal))
    )
      return 'admission-closed'
    return stored?.class === 'audit' ? 'log-restarted' : 'rebuilt'
  }

  try {
    // A witness has seen more of the log than is here. Its end may be lost, or the whole directory may be older.
    const isBehind = audit.health
      .alarms()
      .some(({ code }) => code === 'audit/rolled-back' || code === 'audit/forked')
    const suspect = new Set([...damaged, ...(isBehind ? [paths.audit, paths.consents, paths.journal] : [])])
    for (const path of suspect) {
      const outcome = await applyFallback(path)
      if (outcome === 'rebuilt' && !lost.has(path)) continue
      secrets.damage.add(path, outcome, lost.get(path))
      const content = { file: basename(path), outcome, lost: lost.get(path)?.join(' ') ?? '' }
      await audit.log.append({ action: 'state.repaired', subject: 'system', outcome: 'done', content })
    }
    // The checkpoints of the current log vouch for these three databases.
    if ([paths.audit, paths.consents, paths.witness].some((path) => suspect.has(path))) {
      const former = (readIfIntact(openAuditLogNames(base)) ?? []).map((log) => ({ log, size: 0 }))
      await audit.logStarts.begin(PUBLIC_REASON, former)
    }
  } finally {
    audit.close()
  }
  for (const path of damaged) acceptDatabase(secrets, path)
}
