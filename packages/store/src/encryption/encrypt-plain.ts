import { createHash } from 'node:crypto'
import { closeSync, copyFileSync, fstatSync, fsyncSync, openSync, rmSync, writeSync } from 'node:fs'
import { dirname } from 'node:path'
import { AskeeError, renameWithRetrySync } from '@askee/core'
import SQLite from 'better-sqlite3-multiple-ciphers'
import { syncDirectory, withDescriptor } from '../durable-file.ts'
import { checkIntegrity } from '../pragmas.ts'
import { type DatabaseKey, setConnectionKey } from './cipher.ts'
import { PAGE_BYTES } from './file-header.ts'

const ZEROS = new Uint8Array(1024 * 1024)

/**
 * Encrypts a plaintext database. It encrypts a copy, compares the copy row by row with the original, syncs it and renames it over
 * the original. After a crash, either the original or the copy is intact, and the next open finishes the work. Finally the
 * plaintext is overwritten, although the file system or the drive may retain copies of it.
 * @throws AskeeError `store/damaged`
 */
export function encryptPlaintextDatabase(path: string, key: DatabaseKey): void {
  const copy = `${path}.encrypting`
  discardPartialEncryptedCopy(path)
  const before = inspect(path, (plain) => {
    // Remove the write-ahead log, which the encrypted file would otherwise inherit.
    plain.pragma('journal_mode = DELETE')
    checkIntegrity(plain, path)
    return contents(plain)
  })
  copyFileSync(path, copy)
  inspect(copy, (database) => {
    // An interrupted copy is discarded, so it needs no journal on disk, which would hold plaintext pages.
    database.pragma('journal_mode = MEMORY')
    if (database.pragma('page_size', { simple: true }) !== PAGE_BYTES) {
      database.pragma(`page_size = ${PAGE_BYTES}`)
      database.exec('VACUUM')
    }
    setConnectionKey(database, key, 'rekey')
  })
  const after = inspect(copy, (database) => {
    setConnectionKey(database, key)
    checkIntegrity(database, copy)
    return contents(database)
  })
  if (before !== after) {
    discardPartialEncryptedCopy(path)
    const text = `the encrypted copy of ${path} differs from the original: nothing was changed`
    throw new AskeeError('store/damaged', text, { path })
  }
  replace(path, copy)
}

/** Deletes the leftovers of an interrupted encryption. */
export function discardPartialEncryptedCopy(path: string): void {
  for (const end of ['', '-journal', '-wal', '-shm']) rmSync(`${path}.encrypting${end}`, { force: true })
}

function inspect<T>(path: string, body: (database: SQLite) => T): T {
  const database = new SQLite(path)
  try {
    return body(database)
  } finally {
    database.close()
  }
}

/** A digest of the schema and of every row of every table. */
function contents(database: SQLite): string {
  const hash = createHash('sha256')
  const select = database.prepare('SELECT type, name, tbl_name, sql FROM sqlite_master ORDER BY name')
  const schema = select.all() as { type: string; name: string; sql: string | null }[]
  hash.update(JSON.stringify([database.pragma('user_version'), schema]))
  for (const { type, name, sql } of schema) {
    if (type !== 'table' || sql === null || /^CREATE VIRTUAL/i.test(sql)) continue
    const columns = database.prepare('SELECT name FROM pragma_table_info(?)').pluck().all(name) as string[]
    const values = columns.map((column) => `quote("${column.replaceAll('"', '""')}")`).join(` || ',' || `)
    const rows = database.prepare(`SELECT ${values} FROM "${name.replaceAll('"', '""')}"`).pluck()
    for (const row of rows.iterate()) hash.update(`${row}\n`)
  }
  return hash.digest('hex')
}

function replace(path: string, copy: string): void {
  withDescriptor(openSync(copy, 'r+'), fsyncSync)
  // Windows cannot rename over an open file, so there the plaintext is only unlinked.
  const plain = process.platform === 'win32' ? undefined : openSync(path, 'r+')
  try {
    renameWithRetrySync(copy, path)
    syncDirectory(dirname(path))
    if (plain !== undefined) overwrite(plain)
  } finally {
    if (plain !== undefined) closeSync(plain)
  }
}

function overwrite(file: number): void {
  const { size } = fstatSync(file)
  for (let at = 0; at < size; at += ZEROS.byteLength) {
    writeSync(file, ZEROS, 0, Math.min(ZEROS.byteLength, size - at), at)
  }
  fsyncSync(file)
}
