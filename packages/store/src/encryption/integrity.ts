import { AskeeError } from '@askee/core'
import type SQLite from 'better-sqlite3-multiple-ciphers'
import { diagnoseSqliteIoError } from '../driver-errors.ts'

/**
 * Reads, and thereby authenticates, every page in use, and checks tables against their indexes.
 * @throws AskeeError `store/damaged` naming the file
 */
export function checkIntegrity(database: SQLite, path: string): void {
  const found = database.pragma('integrity_check(1)', { simple: true })
  if (found !== 'ok') throw damagedFileError(path, `its contents are inconsistent: ${found}`)
}

export function damagedFileError(path: string, why: string, cause?: unknown): AskeeError {
  return new AskeeError(
    'store/damaged',
    `${path} is damaged: ${why}. Restore it from a backup.`,
    { path },
    { cause },
  )
}

/** Maps driver errors for corruption and file system failures to Askee's codes, and returns other errors unchanged. */
export function asStoreError(path: string, error: unknown): unknown {
  if (error instanceof AskeeError) return error
  const code = (error as { code?: string }).code ?? ''
  if (code === 'SQLITE_NOTADB' || code.startsWith('SQLITE_CORRUPT') || code === 'SQLITE_IOERR_SHORT_READ') {
    return damagedFileError(path, 'it is not a database, or its pages do not authenticate', error)
  }
  return diagnoseSqliteIoError(path, error) ?? error
}
