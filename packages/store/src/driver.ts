import { createRequire } from 'node:module'
import { dirname } from 'node:path'
import SQLite from 'better-sqlite3-multiple-ciphers'
import { asStoreError } from './errors.ts'

/**
 * Loads the SQLite driver's native library, as opening the first database would.
 * @throws AskeeError `store/system-too-old` or `store/no-driver`
 */
export function loadSqliteDriver(): void {
  try {
    new SQLite(':memory:').close()
  } catch (error) {
    throw asStoreError(':memory:', error)
  }
}

/** Returns the folder of the driver's npm package. */
export function locateSqliteDriver(): string {
  return dirname(createRequire(import.meta.url).resolve('better-sqlite3-multiple-ciphers/package.json'))
}
