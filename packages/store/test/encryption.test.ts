import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { bytesEqual, systemRandom, toHex } from '@askee/core'
import { describe, expect, it } from 'vitest'
import { type Database, deriveKey, openDatabase, openGenerationsFile } from '../src/index.ts'
import { createTestFolder, readAllFileBytes, thrownErrorCode } from './support/folder.ts'

const folder = createTestFolder()
const KEY = new Uint8Array(32).fill(7)
const SCHEMA = [{ version: 1, sql: 'CREATE TABLE people (id INTEGER PRIMARY KEY, name TEXT) STRICT' }]
const SECRET = 'Wilhelmina Tell of Altdorf'

let number = 0
const newFolder = (): string => {
  const path = join(folder, `${number++}`)
  mkdirSync(path)
  return path
}
const fill = (database: Database, rows = 200): void => {
  const insert = database.prepare('INSERT INTO people (name) VALUES (?)')
  database.transaction(() => {
    for (let i = 0; i < rows; i++) insert.run(`${SECRET} ${i}`)
  })()
}
const count = (database: Database): unknown => database.prepare('SELECT count(*) FROM people').pluck().get()

describe('key derivation', () => {
  it('STO-1 derives a distinct key for each label', () => {
    const a = deriveKey(KEY, 'a')
    expect(a).toEqual(deriveKey(KEY, 'a'))
    expect(a).toHaveLength(32)
    expect(bytesEqual(a, deriveKey(KEY, 'b'))).toBe(false)
    expect(bytesEqual(a, deriveKey(new Uint8Array(32).fill(8), 'a'))).toBe(false)
    expect(thrownErrorCode(() => deriveKey(new Uint8Array(31), 'a'))).toBe('store/key')
  })

  it('STO-1 matches an independent HKDF (RFC 5869) test vector', () => {
    // Computed with Python's hmac module.
    expect(toHex(deriveKey(KEY, 'vector'))).toBe(
      'dd45409ed9496f55c78b8d923566148bd27c506d2709e489d3baf325ee8dcad4',
    )
  })
})

describe('an encrypted database', () => {
  it('STO-1 writes no plaintext to the database, write-ahead log, index or temporary files', () => {
    const path = newFolder()
    const database = openDatabase(join(path, 'a.db'), SCHEMA, { key: KEY })
    fill(database)
    expect(readFileSync(join(path, 'a.db-wal')).byteLength).toBeGreaterThan(4096)
    const open = readAllFileBytes(path)
    database.prepare('PRAGMA wal_checkpoint').all()
    const settled = readAllFileBytes(path)
    database.close()
    for (const bytes of [open, settled, readAllFileBytes(path)]) {
      for (const word of ['Wilhelmina', 'people', 'CREATE TABLE', 'SQLite format'])
        expect(bytes.includes(word)).toBe(false)
    }
    expect(readdirSync(path)).toEqual(['a.db'])
    expect(database.open).toBe(false)
    // Control: without a key, the same search finds the plaintext.
    const plain = openDatabase(join(path, 'plain.db'), SCHEMA)
    fill(plain)
    expect(readFileSync(join(path, 'plain.db-wal')).includes(SECRET)).toBe(true)
    plain.close()
  })

  it('STO-1 writes no plaintext to a rollback journal', () => {
    const path = newFolder()
    const database = openDatabase(join(path, 'a.db'), SCHEMA, { key: KEY })
    fill(database)
    database.pragma('journal_mode = DELETE')
    database.exec("BEGIN; UPDATE people SET name = name || ' of Uri'")
    database.pragma('cache_spill = 1')
    const journal = readFileSync(join(path, 'a.db-journal'))
    expect(journal.byteLength).toBeGreaterThan(4096)
    expect(journal.includes('Wilhelmina')).toBe(false)
    database.exec('ROLLBACK')
    database.close()
  })

  it('STO-1 can be reopened with its key, and keeps temporary tables in memory', () => {
    const path = join(newFolder(), 'a.db')
    const database = openDatabase(path, SCHEMA, { key: KEY })
    fill(database)
    database.close()
    const again = openDatabase(path, SCHEMA, { key: KEY })
    expect(count(again)).toBe(200)
    expect(again.pragma('temp_store', { simple: true })).toBe(2)
    again.close()
  })

  it('STO-1 distinguishes a wrong key from a file swapped with another database', () => {
    const path = newFolder()
    for (const name of ['a.db', 'b.db']) openDatabase(join(path, name), SCHEMA, { key: KEY }).close()
    const other = { key: new Uint8Array(32).fill(8) }
    expect(thrownErrorCode(() => openDatabase(join(path, 'a.db'), SCHEMA, other))).toBe('store/wrong-key')
    expect(thrownErrorCode(() => openDatabase(join(path, 'a.db'), SCHEMA, { key: KEY, name: 'c.db' }))).toBe(
      'store/wrong-key',
    )
    expect(thrownErrorCode(() => openDatabase(join(path, 'a.db'), SCHEMA))).toBe('store/damaged')
    renameSync(join(path, 'a.db'), join(path, 'x'))
    renameSync(join(path, 'b.db'), join(path, 'a.db'))
    renameSync(join(path, 'x'), join(path, 'b.db'))
    expect(() => openDatabase(join(path, 'a.db'), SCHEMA, { key: KEY })).toThrow(/holds the database b\.db/)
    expect(thrownErrorCode(() => openDatabase(join(path, 'b.db'), SCHEMA, { key: KEY }))).toBe(
      'store/swapped',
    )
  })

  it('STO-1 reports a truncated file', () => {
    const path = join(newFolder(), 'a.db')
    const database = openDatabase(path, SCHEMA, { key: KEY })
    fill(database)
    database.close()
    const whole = readFileSync(path)
    for (const length of [1, 15, 100, 4095, 4096, 8192, whole.byteLength - 4096, whole.byteLength - 1]) {
      writeFileSync(path, whole.subarray(0, length))
      expect([length, thrownErrorCode(() => openDatabase(path, SCHEMA, { key: KEY }))]).toEqual([
        length,
        'store/damaged',
      ])
    }
    expect(() => openDatabase(path, SCHEMA, { key: KEY })).toThrow(path)
  })

  it('STO-1 detects a flipped byte anywhere, even without a generations file', () => {
    const path = join(newFolder(), 'a.db')
    const database = openDatabase(path, SCHEMA, { key: KEY })
    fill(database, 20)
    database.close()
    const whole = readFileSync(path)
    // The first 24 bytes are those that the cipher does not authenticate.
    const places = [...Array(24).keys(), 24, 99, 100, 4000, 4095]
    for (let at = 4096; at < whole.byteLength; at += 997) places.push(at)
    for (const at of places) {
      const flipped = Buffer.from(whole)
      flipped[at] = flipped[at]! ^ 1
      writeFileSync(path, flipped)
      expect([at, thrownErrorCode(() => openDatabase(path, SCHEMA, { key: KEY }))]).toEqual([
        at,
        'store/damaged',
      ])
    }
  })

  it('STO-2 stays usable after an older version of Askee has rejected its schema as too new', () => {
    const path = join(newFolder(), 'a.db')
    const newer = [...SCHEMA, { version: 2, sql: 'CREATE TABLE more (x INTEGER) STRICT' }]
    openDatabase(path, newer, { key: KEY }).close()
    expect(thrownErrorCode(() => openDatabase(path, SCHEMA, { key: KEY }))).toBe('store/newer-schema')
    openDatabase(path, newer, { key: KEY }).close()
  })

  it('STO-1 is neither encrypted nor written to disk if it is opened in memory', () => {
    const database = openDatabase(':memory:', SCHEMA, { key: KEY })
    fill(database)
    expect(count(database)).toBe(200)
    database.close()
    expect(existsSync(':memory:')).toBe(false)
  })
})

describe('an existing plaintext database', () => {
  const plain = (path: string): void => {
    const database = openDatabase(path, [
      ...SCHEMA,
      {
        version: 2,
        sql: 'CREATE TABLE "o\'dd ""name" (a BLOB, b REAL, c ANY, PRIMARY KEY (a, b)) STRICT, WITHOUT ROWID',
      },
    ])
    fill(database)
    database.prepare('INSERT INTO "o\'dd ""name" VALUES (?, ?, ?)').run(Buffer.from([0, 255]), 0.1, 2n ** 62n)
    database.close()
  }
  const TWO = [...SCHEMA, { version: 2, sql: '' }]

  it('STO-1 is rejected and left unchanged by default', () => {
    const path = join(newFolder(), 'a.db')
    plain(path)
    const before = readFileSync(path)
    const generations = openGenerationsFile({ random: systemRandom }, { path: `${path}.seen`, key: KEY })
    for (const sealing of [{ key: KEY }, { key: KEY, generations }]) {
      expect(thrownErrorCode(() => openDatabase(path, TWO, sealing))).toBe('store/not-encrypted')
    }
    expect(readFileSync(path).equals(before)).toBe(true)
    expect(generations.names()).toEqual([])
  })

  it('STO-1 is encrypted with all its data when the user confirms that it is theirs', () => {
    const path = join(newFolder(), 'a.db')
    plain(path)
    const database = openDatabase(path, TWO, { key: KEY, plain: 'encrypt' })
    expect(count(database)).toBe(200)
    expect(database.prepare('SELECT hex(a), b, CAST(c AS TEXT) AS c FROM "o\'dd ""name"').get()).toEqual({
      'hex(a)': '00FF',
      b: 0.1,
      c: `${2n ** 62n}`,
    })
    database.close()
    expect(readFileSync(path).includes('Wilhelmina')).toBe(false)
    openDatabase(path, TWO, { key: KEY }).close()
  })

  it('STO-1 keeps the rows in its write-ahead log when it is encrypted', () => {
    const path = newFolder()
    const source = openDatabase(join(path, 'source.db'), SCHEMA)
    fill(source)
    // Copied while open, so the rows are only in the log, as after a crash.
    for (const end of ['', '-wal']) copyFileSync(join(path, `source.db${end}`), join(path, `a.db${end}`))
    source.close()
    const database = openDatabase(join(path, 'a.db'), SCHEMA, { key: KEY, plain: 'encrypt' })
    expect(count(database)).toBe(200)
    database.close()
  })

  it('STO-2 is encrypted at the next open if a crash interrupted its encryption', () => {
    const path = newFolder()
    const file = join(path, 'a.db')
    plain(file)
    // A crash leaves a partial copy.
    writeFileSync(`${file}.encrypting`, readFileSync(file).subarray(0, 5000))
    writeFileSync(`${file}.encrypting-journal`, 'half')
    const database = openDatabase(file, TWO, { key: KEY, plain: 'encrypt' })
    expect(count(database)).toBe(200)
    database.close()
    expect(readdirSync(path)).toEqual(['a.db'])
  })

  it('STO-1 is left unchanged and unencrypted if it is damaged', () => {
    const path = join(newFolder(), 'a.db')
    plain(path)
    const bytes = readFileSync(path)
    bytes.fill(0xff, 4096, 8192)
    writeFileSync(path, bytes)
    expect(thrownErrorCode(() => openDatabase(path, TWO, { key: KEY, plain: 'encrypt' }))).toBe(
      'store/damaged',
    )
    // Only the journal mode in the header may differ.
    expect(readFileSync(path).subarray(100).equals(bytes.subarray(100))).toBe(true)
  })
})
