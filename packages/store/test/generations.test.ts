import { copyFileSync, cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { systemRandom, utf8 } from '@askee/core'
import { describe, expect, it } from 'vitest'
import {
  advanceGeneration,
  assertNotRolledBack,
  checkDatabase,
  type Database,
  type GenerationsFile,
  getDatabaseFingerprint,
  openDatabase,
  openGenerationsFile,
} from '../src/index.ts'
import { createTestFolder, thrownErrorCode } from './support/folder.ts'

const folder = createTestFolder()
const KEY = new Uint8Array(32).fill(7)
const SCHEMA = [{ version: 1, sql: 'CREATE TABLE n (x INTEGER PRIMARY KEY, y INTEGER) STRICT' }]

let number = 0
/** Creates a store in its own folder. Every `open` rereads the generations file, as a new process would. */
function newStore(): {
  path: string
  seen: string
  generations: () => GenerationsFile
  open: (name?: string) => Database
} {
  const directory = join(folder, `${number++}`)
  mkdirSync(directory)
  const seen = join(directory, 'generations')
  const generations = () => openGenerationsFile({ random: systemRandom }, { path: seen, key: KEY })
  const open = (name = 'a.db') =>
    openDatabase(join(directory, name), SCHEMA, { key: KEY, generations: generations() })
  return { path: join(directory, 'a.db'), seen, generations, open }
}

describe('database rollback detection', () => {
  it('STO-2 verifies every page at the next open if the database was closed on a full disk', () => {
    const { path, generations, open } = newStore()
    const kept = generations()
    const full: GenerationsFile = {
      ...kept,
      record(name, seen) {
        if (seen.file !== null) throw new Error('ENOSPC: no space left on device, write')
        kept.record(name, seen)
      },
    }
    const database = openDatabase(path, SCHEMA, { key: KEY, generations: full })
    database.exec('INSERT INTO n VALUES (1, 2)')
    expect(database.close().open).toBe(false)
    const again = open()
    expect(again.prepare('SELECT y FROM n').pluck().get()).toBe(2)
    again.close()
  })

  it('STO-1 increments the hash-chained generation on every open, close and explicit advance', () => {
    const { open } = newStore()
    const database = open()
    const first = getDatabaseFingerprint(database)
    expect(first).toMatchObject({ name: 'a.db', generation: 1 })
    const second = advanceGeneration(database)
    expect(second).toMatchObject({ epoch: first.epoch, generation: 2 })
    expect(second.digest).not.toBe(first.digest)
    database.close()
    const again = open()
    expect(getDatabaseFingerprint(again).generation).toBe(4)
    for (const earlier of [first, second]) assertNotRolledBack(again, earlier)
    again.close()
  })

  it('STO-1 detects an older copy that replaced a closed database', () => {
    const { path, open } = newStore()
    open().close()
    copyFileSync(path, `${path}.old`)
    open().close()
    copyFileSync(path, `${path}.new`)
    copyFileSync(`${path}.old`, path)
    for (let i = 0; i < 2; i++) expect(thrownErrorCode(open)).toBe('store/rolled-back')
    copyFileSync(`${path}.new`, path)
    open().close()
  })

  it('STO-1 detects a rollback to a copy that was made while the database was open', () => {
    const { path, open } = newStore()
    const database = open()
    database.pragma('wal_checkpoint(TRUNCATE)')
    copyFileSync(path, `${path}.old`)
    database.close()
    copyFileSync(`${path}.old`, path)
    expect(thrownErrorCode(open)).toBe('store/rolled-back')
  })

  it('STO-1 detects a single page that was rolled back', () => {
    const { path, open } = newStore()
    // Same layout with other values, so that only the digest distinguishes the pages.
    const fill = (from: number) => {
      const database = open()
      const write = database.prepare('REPLACE INTO n VALUES (?, ?)')
      database.transaction(() => {
        for (let i = 0; i < 1000; i++) write.run(i, from + i)
      })()
      database.close()
    }
    fill(100_000)
    const old = readFileSync(path)
    fill(200_000)
    const bytes = readFileSync(path)
    let replaced = 0
    for (let at = 4096; at < old.byteLength; at += 4096) {
      if (old.subarray(at, at + 4096).equals(bytes.subarray(at, at + 4096))) continue
      const mixed = Buffer.from(bytes)
      old.copy(mixed, at, at, at + 4096)
      writeFileSync(path, mixed)
      // Rolling back the page with the generation gives the second code.
      for (let i = 0; i < 2; i++)
        expect(['store/damaged', 'store/rolled-back']).toContain(thrownErrorCode(open))
      replaced++
    }
    expect(replaced).toBeGreaterThan(3)
    writeFileSync(path, bytes)
    open().close()
  })

  it('STO-1 detects a database that was deleted, emptied, recreated or replaced by plaintext', () => {
    const { path, open } = newStore()
    open().close()
    rmSync(path)
    expect(thrownErrorCode(open)).toBe('store/rolled-back')
    writeFileSync(path, '')
    expect(thrownErrorCode(open)).toBe('store/rolled-back')
    rmSync(path)
    openDatabase(path, SCHEMA, { key: KEY }).close()
    expect(thrownErrorCode(open)).toBe('store/rolled-back')
    rmSync(path)
    openDatabase(path, SCHEMA).close()
    expect(thrownErrorCode(open)).toBe('store/not-encrypted')
  })

  it('STO-1 detects a generations file that is missing, older, damaged or from another store', () => {
    const { path, seen, generations, open } = newStore()
    const other = openGenerationsFile(
      { random: systemRandom },
      { path: `${seen}.other`, key: new Uint8Array(32) },
    )
    other.record('a.db', { epoch: '', generation: 0, file: null })
    open('other.db').close()
    const before = readFileSync(seen)
    open().close()
    const bytes = readFileSync(seen)
    rmSync(seen)
    for (let i = 0; i < 2; i++) expect(thrownErrorCode(open)).toBe('store/rolled-back')
    writeFileSync(seen, before)
    for (let i = 0; i < 2; i++) expect(thrownErrorCode(open)).toBe('store/rolled-back')
    copyFileSync(`${seen}.other`, seen)
    expect(thrownErrorCode(open)).toBe('store/wrong-key')
    for (let at = 0; at < bytes.byteLength; at++) {
      const flipped = Buffer.from(bytes)
      flipped[at] = flipped[at]! ^ (1 << (at % 8))
      writeFileSync(seen, flipped)
      expect([at, thrownErrorCode(generations)]).toEqual([at, 'store/damaged'])
      writeFileSync(seen, bytes.subarray(0, at))
      expect([at, thrownErrorCode(generations)]).toEqual([at, 'store/damaged'])
    }
    writeFileSync(seen, bytes)
    open().close()
    expect(readFileSync(seen).includes('a.db')).toBe(false)
    expect(existsSync(path)).toBe(true)
  })

  it('STO-1 detects a journal planted beside a cleanly closed database', () => {
    const { path, open } = newStore()
    const database = open()
    copyFileSync(`${path}-wal`, `${path}.log`)
    database.close()
    copyFileSync(`${path}.log`, `${path}-wal`)
    expect(thrownErrorCode(open)).toBe('store/damaged')
    rmSync(`${path}-wal`)
    open().close()
  })

  it('STO-1 detects a rollback or fork of the whole store, given a fingerprint that was kept elsewhere', () => {
    const { path, open } = newStore()
    const directory = join(path, '..')
    open().close()
    cpSync(directory, `${directory}.old`, { recursive: true })
    const database = open()
    for (let i = 0; i < 4; i++) advanceGeneration(database)
    const kept = getDatabaseFingerprint(database)
    database.close()
    rmSync(directory, { recursive: true })
    cpSync(`${directory}.old`, directory, { recursive: true })
    const older = open()
    expect(thrownErrorCode(() => assertNotRolledBack(older, kept))).toBe('store/rolled-back')
    while (getDatabaseFingerprint(older).generation < kept.generation + 3) advanceGeneration(older)
    expect(() => assertNotRolledBack(older, kept)).toThrow(/diverged from the history/)
    expect(
      thrownErrorCode(() => assertNotRolledBack(older, { ...getDatabaseFingerprint(older), name: 'b.db' })),
    ).toBe('store/swapped')
    expect(
      thrownErrorCode(() =>
        assertNotRolledBack(older, { ...getDatabaseFingerprint(older), epoch: '00'.repeat(16) }),
      ),
    ).toBe('store/rolled-back')
    older.close()
  })

  it('STO-1 accepts a restored backup once, after the user confirms it', () => {
    const { path, generations, open } = newStore()
    open().close()
    copyFileSync(path, `${path}.backup`)
    open().close()
    copyFileSync(`${path}.backup`, path)
    generations().accept('a.db')
    open().close()
    copyFileSync(`${path}.backup`, path)
    expect(thrownErrorCode(open)).toBe('store/rolled-back')
  })

  it('STO-1 can undo the acceptance of a restored database, which is then refused again', () => {
    const { path, generations, open } = newStore()
    const whole = openDatabase(`${path}.whole`, SCHEMA, { key: KEY, name: 'a.db' })
    whole.close()
    const undo = generations().accept('a.db')
    expect(generations().names()).toEqual(['a.db'])
    copyFileSync(`${path}.whole`, path)
    undo()
    expect(generations().names()).toEqual([])
    expect(thrownErrorCode(open)).toBe('store/rolled-back')
    // A known database gets its previous record back.
    rmSync(path)
    open().close()
    const known = generations().get('a.db')
    generations().accept('a.db')()
    expect(generations().get('a.db')).toEqual(known)
  })

  it('STO-1 can write the generations file before any database exists', () => {
    const { seen, generations } = newStore()
    generations().persist()
    expect(existsSync(seen)).toBe(true)
    expect(generations().names()).toEqual([])
  })

  it('STO-1 also works through `checkDatabase`, which runs no migrations', () => {
    const { path, generations, open } = newStore()
    open().close()
    copyFileSync(path, `${path}.old`)
    open().close()
    checkDatabase(path, { key: KEY, generations: generations() })
    copyFileSync(`${path}.old`, path)
    expect(thrownErrorCode(() => checkDatabase(path, { key: KEY, generations: generations() }))).toBe(
      'store/rolled-back',
    )
  })

  it('STO-2 refuses to advance the generation inside a transaction', () => {
    const { open } = newStore()
    const database = open()
    expect(thrownErrorCode(database.transaction(() => advanceGeneration(database)))).toBe(
      'store/in-transaction',
    )
    database.close()
    open().close()
  })

  it('STO-1 refuses to fingerprint a plaintext database', () => {
    const plain = openDatabase(':memory:', SCHEMA)
    for (const ask of [getDatabaseFingerprint, advanceGeneration])
      expect(thrownErrorCode(() => ask(plain))).toBe('store/not-sealed')
    plain.close()
  })

  it('STO-2 reports no rollback after a database was closed while a second connection or a transaction was open', () => {
    const { open } = newStore()
    const first = open()
    const second = open()
    first.close()
    second.prepare('INSERT INTO n VALUES (1, 1)').run()
    second.close()
    const third = open()
    third.exec('BEGIN; INSERT INTO n VALUES (2, 2)')
    third.close()
    const last = open()
    expect(last.prepare('SELECT x FROM n').all()).toEqual([{ x: 1 }])
    last.close()
  })
})

describe('folder rollback detection', () => {
  const files = (contents: Record<string, string>) =>
    new Map(Object.entries(contents).map(([name, text]) => [name, utf8(text)]))

  it('STO-1 detects files that were rolled back, removed, or put back after their deletion', () => {
    const { generations } = newStore()
    const record = generations().folder('keys', 'e1')
    expect(record.check(files({ a: 'a1', b: 'b1' }))).toEqual([])
    record.changing('a', utf8('a2'))(utf8('a2'))
    record.changing('b', null)(null)
    const check = (contents: Record<string, string>) =>
      thrownErrorCode(() => generations().folder('keys', 'e1').check(files(contents)))
    expect(check({ a: 'a1' })).toBe('store/rolled-back')
    expect(check({})).toBe('store/rolled-back')
    expect(check({ a: 'a2', b: 'b1' })).toBe('store/rolled-back')
    expect(check({ a: 'a2' })).toBeUndefined()
    expect(
      generations()
        .folder('keys', 'e1')
        .differing(files({ a: 'a1', b: 'b1', c: '' })),
    ).toEqual(['a', 'b', 'c'])
    expect(['e1', 'e2'].map((epoch) => generations().folder('keys', epoch).known())).toEqual([
      'this',
      'another',
    ])
    generations().folder('keys', 'e1').forget()
    expect(generations().folder('keys', 'e1').known()).toBe('none')
    expect(check({ a: 'a1', b: 'b1' })).toBeUndefined()
    expect(check({ a: 'a1' })).toBe('store/rolled-back')
  })

  it('STO-2 accepts both the old and the new contents of a file after an interrupted change', () => {
    for (const found of ['a1', 'a2', 'a3']) {
      const { generations } = newStore()
      const record = generations().folder('keys', 'e1')
      record.check(files({ a: 'a1', b: 'b1' }))
      record.changing('a', utf8('a2'))
      record.changing('b', null)
      record.changing('c', utf8('c1'))
      const again = generations().folder('keys', 'e1')
      const check = () => again.check(files({ a: found, b: '\0\0' }))
      if (found === 'a3') expect(thrownErrorCode(check)).toBe('store/rolled-back')
      else {
        expect(check()).toEqual(['b'])
        const other = found === 'a1' ? 'a2' : 'a1'
        expect(
          thrownErrorCode(() =>
            generations()
              .folder('keys', 'e1')
              .check(files({ a: other })),
          ),
        ).toBe('store/rolled-back')
      }
    }
  })

  it('STO-2 refuses a file change that cannot be written to the rollback record', () => {
    const { seen, generations } = newStore()
    const record = generations().folder('keys', 'e1')
    record.check(files({ a: 'a1', gone: 'g1' }))
    mkdirSync(`${seen}.tmp`)
    writeFileSync(join(`${seen}.tmp`, 'in the way'), '')
    expect(() => record.changing('a', utf8('a2'))).toThrow()
    // A removal may proceed anyway; the next write of the record includes it.
    expect(() => record.changing('gone', null)).toThrow()
    rmSync(`${seen}.tmp`, { recursive: true })
    record.changing('b', utf8('b1'))(utf8('b1'))
    expect(
      thrownErrorCode(() =>
        generations()
          .folder('keys', 'e1')
          .check(files({ a: 'a2', b: 'b1' })),
      ),
    ).toBe('store/rolled-back')
    expect(
      thrownErrorCode(() =>
        generations()
          .folder('keys', 'e1')
          .check(files({ a: 'a1', b: 'b1' })),
      ),
    ).toBeUndefined()
    // A new write cancels the pending removal.
    record.changing('gone', utf8('g2'))(utf8('g2'))
    expect(
      generations()
        .folder('keys', 'e1')
        .check(files({ a: 'a1', b: 'b1', gone: 'g2' })),
    ).toEqual([])
  })

  it('STO-1 detects a rollback of the generations file itself', () => {
    const { seen, generations, open } = newStore()
    open().close()
    const before = readFileSync(seen)
    open().close()
    writeFileSync(seen, before)
    expect(thrownErrorCode(open)).toBe('store/rolled-back')
    generations().accept('a.db')
    open().close()
  })
})
