import { AskeeError } from '@askee/core'
import {
  assertNotRolledBack,
  type Database,
  type DatabaseFingerprint,
  getDatabaseFingerprint,
} from '@askee/store'
import { attempt } from '../errors.ts'

/** Builds the extra checkpoint lines (C2SP extensions) that record each database's current state, for rollback detection. */
export function buildFingerprintLines(databases: readonly Database[]): string[] {
  return databases.map((database) => {
    const { name, epoch, generation, digest } = getDatabaseFingerprint(database)
    return `store ${name} ${epoch} ${generation} ${digest}`
  })
}

/**
 * Compares databases with the fingerprints in a checkpoint's extension lines, and returns an error if a database is older than
 * its fingerprint. Other extension lines, and fingerprints of databases that are not in `databases`, are ignored.
 */
export function findStoreRollback(
  databases: readonly Database[],
  extensions: readonly string[],
): AskeeError | undefined {
  const seen = extensions.flatMap(parseLine)
  for (const database of databases) {
    const { name } = getDatabaseFingerprint(database)
    for (const expected of seen.filter((line) => line.name === name)) {
      const result = attempt(() => assertNotRolledBack(database, expected))
      if (result instanceof AskeeError) return result
    }
  }
  return undefined
}

function parseLine(line: string): DatabaseFingerprint[] {
  const [, name, epoch, generation, digest] =
    /^store (\S{1,64}) ([0-9a-f]{32}) (\d{1,15}) ([0-9a-f]{64})$/.exec(line) ?? []
  if (name === undefined || epoch === undefined || digest === undefined) return []
  return [{ name, epoch, generation: Number(generation), digest }]
}
