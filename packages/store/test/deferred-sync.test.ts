import { copyFileSync, existsSync, mkdirSync, statSync, truncateSync, utimesSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { createDeferredSync, type Database, openDatabase } from '../src/index.ts'
import { createTestFolder, thrownErrorCode } from './support/folder.ts'

const folder = createTestFolder()
const KEY = new Uint8Array(32).fill(7)
const SCHEMA = [{ version: 1, sql: 'CREATE TABLE notes (text TEXT) STRICT' }]

const add = (database: Database, text: string): void => {
  database.prepare('INSERT INTO notes VALUES (?)').run(text)
}
const all = (database: Database): unknown[] => database.prepare('SELECT text FROM notes').pluck().all()

/** Copies the files of an open database into another folder. */
function copied(path: string, name: string, ends: readonly string[]): string {
  mkdirSync(join(folder, name))
  const copy = join(folder, name, 'notes.db')
  for (const end of ends) if (existsSync(path + end)) copyFileSync(path + end, copy + end)
  return copy
}

describe('deferred sync', () => {
  it('STO-2 tolerates the loss of unsynced commits only if the machine has rebooted', async () => {
    const path = join(folder, 'notes.db')
    const database = openDatabase(path, SCHEMA, { key: KEY, late: true })
    const log = createDeferredSync(database)
    log.late(() => add(database, 'on the disk'))
    await log.synced()
    const { size } = statSync(`${path}-wal`)
    log.late(() => add(database, 'on its way'))
    expect(all(database)).toEqual(['on the disk', 'on its way'])
    const lost = (name: string): string => {
      const copy = copied(path, name, ['', '-wal', '-shm'])
      truncateSync(`${copy}-wal`, size)
      return copy
    }
    const open = (copy: string, late: boolean) =>
      openDatabase(copy, SCHEMA, { key: KEY, name: 'notes.db', late })
    expect(thrownErrorCode(() => open(lost('running'), true))).toBe('store/damaged')
    const restarted = lost('restarted')
    // A modification time before the last boot.
    utimesSync(`${restarted}-shm`, 1, 1)
    const opened = open(restarted, true)
    expect(all(opened)).toEqual(['on the disk'])
    opened.close()
    const strict = lost('strict')
    utimesSync(`${strict}-shm`, 1, 1)
    expect(thrownErrorCode(() => open(strict, false))).toBe('store/damaged')
    await log.close()
    database.close()
  })

  it('STO-2 falls back to a WAL checkpoint when syncing the write-ahead log fails', async () => {
    const path = join(folder, 'other.db')
    const database = openDatabase(path, SCHEMA)
    const log = createDeferredSync(database)
    await log.synced()
    log.late(() => add(database, 'kept'))
    // From here on, syncing the log fails.
    await log.close()
    await log.synced()
    const alone = openDatabase(copied(path, 'alone', ['']), SCHEMA)
    expect(all(alone)).toEqual(['kept'])
    alone.close()
    database.close()
  })
})
