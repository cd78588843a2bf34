import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemRandom } from '@askee/core'
import { afterEach, expect, it } from 'vitest'
import { freezeDatabaseFiles, openDatabase } from '../src/index.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-still-'))
afterEach(() => rmSync(folder, { recursive: true, force: true }))

const TABLE = [{ version: 1, sql: 'CREATE TABLE words (word TEXT) STRICT' }]

it('REC-1 copies a consistent snapshot of encrypted databases during writes', () => {
  const key = systemRandom.bytes(32)
  const open = (name: string) => openDatabase(join(folder, name), TABLE, { key, name: 'a.db' })
  const database = open('a.db')
  const write = database.prepare('INSERT INTO words VALUES (?)')
  write.run('before')
  const [still] = freezeDatabaseFiles([database.name], key)
  // More than SQLite's automatic checkpoint threshold.
  for (let i = 0; i < 3000; i++) write.run('x'.repeat(1000))
  cpSync(database.name, join(folder, 'copy.db'))
  const copy = open('copy.db')
  expect(copy.prepare('SELECT word FROM words').pluck().all()).toEqual(['before'])
  copy.close()

  // A second snapshot meanwhile finds the log busy and fails.
  expect(() => freezeDatabaseFiles([database.name], key)).toThrow(
    expect.objectContaining({ code: 'store/busy' }),
  )
  still?.release()
  for (const { release } of freezeDatabaseFiles([database.name], key)) release()
  expect(database.prepare('SELECT count(*) FROM words').pluck().get()).toBe(3001)
  database.close()
})
