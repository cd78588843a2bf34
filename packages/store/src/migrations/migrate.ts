import { AskeeError } from '@askee/core'
import type Database from 'better-sqlite3-multiple-ciphers'
import { pathError } from '../errors.ts'

/** One numbered schema migration. It must never change after its release. */
export interface Migration {
  /** The migration's number. Numbers are consecutive and start at 1. */
  readonly version: number
  readonly sql?: string
  /** Converts existing data. It runs after `sql`, in the same transaction. */
  readonly convert?: (database: Database) => void
}

/** Applies the missing migrations in one transaction. @throws AskeeError `store/newer-schema` */
export function migrateDatabase(database: Database, path: string, migrations: readonly Migration[]): void {
  const current = database.pragma('user_version', { simple: true }) as number
  if (current > migrations.length) {
    const text = `has schema ${current}, this version knows up to ${migrations.length}: update Askee`
    throw pathError('store/newer-schema', path, text)
  }
  for (const [i, { version }] of migrations.entries()) {
    if (version !== i + 1)
      throw new AskeeError('store/migrations', `expected migration ${i + 1}, found ${version}`)
  }
  if (current === migrations.length) return
  database.transaction(() => {
    for (const { sql, convert } of migrations.slice(current)) {
      if (sql !== undefined) database.exec(sql)
      convert?.(database)
    }
    database.pragma(`user_version = ${migrations.length}`)
  })()
}
