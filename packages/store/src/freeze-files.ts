import { basename } from 'node:path'
import SQLite from 'better-sqlite3-multiple-ciphers'
import { deriveDatabaseKey, setConnectionKey } from './encryption/cipher.ts'
import { pathError } from './errors.ts'
import { checkpointWal } from './pragmas.ts'

/** A database whose main file stays unchanged until `release`, while writes continue in its write-ahead log. */
export interface FrozenDatabase {
  readonly path: string
  release(): void
}

/**
 * Freezes the files of encrypted databases at one point in time, so that they can be copied as they are. New writes
 * stay in the write-ahead logs, because an open read transaction blocks checkpoints (https://sqlite.org/wal.html#ckpt).
 * All other connections must belong to this process: reading an SQLite file directly drops the process's locks
 * (https://sqlite.org/howtocorrupt.html, 2.2). `lockDirectory` excludes other processes.
 * @param key the store key
 * @throws AskeeError `store/busy` if a database is being read. Then none is frozen; retry soon
 */
export function freezeDatabaseFiles(paths: readonly string[], key: Uint8Array): readonly FrozenDatabase[] {
  const frozen: FrozenDatabase[] = []
  try {
    for (const path of paths) frozen.push(freeze(path, key))
    return frozen
  } catch (error) {
    for (const { release } of frozen) release()
    throw error
  }
}

function freeze(path: string, key: Uint8Array): FrozenDatabase {
  const reader = new SQLite(path, { fileMustExist: true, timeout: 0 })
  try {
    setConnectionKey(reader, deriveDatabaseKey(key, basename(path)))
    if (!checkpointWal(reader, 'TRUNCATE')) throw pathError('store/busy', path, 'is being read')
    reader.exec('BEGIN')
    reader.prepare('SELECT count(*) FROM sqlite_master').get()
    return { path, release: () => reader.close() }
  } catch (error) {
    reader.close()
    throw error
  }
}
