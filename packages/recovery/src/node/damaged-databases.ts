import { existsSync, rmSync } from 'node:fs'
import { basename } from 'node:path'
import { errorCode, renameWithRetrySync } from '@askee/core'
import type { UnlockedNodeKeys } from '@askee/data-directory'
import { checkDatabase, isCorruption, type RowGroup, salvageDatabase } from '@askee/store'

const DAMAGE_CODES = [
  'store/damaged',
  'store/rolled-back',
  'store/wrong-key',
  'file/disk-error',
  'agent/generations-missing',
]

/** A campaign that lacks records could report a wrong result, and a consent that lacks tokens could not be revoked. */
const ROW_GROUPS: Readonly<Record<string, RowGroup>> = {
  'compute.db': { table: 'campaigns', column: 'campaign' },
  'consents.db': { table: 'lives', column: 'life' },
}
/** The audit log cannot be continued if its Merkle tree or its root keys have gaps. */
const ESSENTIAL_TABLES = ['audit_entries', 'audit_nodes', 'vault_epochs']

/** Whether an error means that a file is damaged, missing or rolled back. */
export function isDamage(error: unknown): boolean {
  return DAMAGE_CODES.includes(errorCode(error) ?? '') || isCorruption(error)
}

/** Authenticates every page, even if the file has its recorded digest: it may have been damaged while it was open. */
export function isDatabaseDamaged({ sealing }: UnlockedNodeKeys, path: string): boolean {
  if (!existsSync(path) && sealing.generations.get(basename(path)) === undefined) return false
  try {
    checkDatabase(path, sealing, 'every-page')
    return false
  } catch (error) {
    if (isDamage(error)) return true
    throw error
  }
}

/**
 * Sets a database aside, and puts its readable rows in its place. An agent refuses the result until `acceptDatabase`.
 * @returns the tables that lost rows, or `all`
 */
export function replaceDatabase({ sealing, damage }: UnlockedNodeKeys, path: string): readonly string[] {
  const next = `${path}.next`
  const lost = salvageDatabase(path, next, { key: sealing.key, group: ROW_GROUPS[basename(path)] })
  for (const end of ['-shm', '-journal', '-wal', '']) damage.setAside(path + end)
  if (lost === 'all' || lost.some((table) => ESSENTIAL_TABLES.includes(table))) {
    rmSync(next)
    return ['all']
  }
  renameWithRetrySync(next, path)
  return lost
}

export function acceptDatabase({ sealing }: UnlockedNodeKeys, path: string): void {
  sealing.generations.accept(basename(path))
  checkDatabase(path, sealing)
}
