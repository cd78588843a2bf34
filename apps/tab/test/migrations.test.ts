import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { openDatabase } from '@askee/store'
import { expect, it, onTestFinished } from 'vitest'
import { KEY_MIGRATIONS } from '../src/storage/migrations.ts'

const RELEASED_SCHEMA = 'CREATE TABLE secrets (name TEXT PRIMARY KEY, bytes BLOB NOT NULL) STRICT'

it('STO-2 a tab keeps the secrets that 0.7.0 stored, in the same schema as a new tab', () => {
  const folder = mkdtempSync(join(tmpdir(), 'askee-tab-keys-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const secret = { name: 'node', bytes: Buffer.alloc(32, 7) }
  const released = openDatabase(join(folder, 'keys'), [{ version: 1, sql: RELEASED_SCHEMA }])
  released.prepare('INSERT INTO secrets VALUES (:name, :bytes)').run(secret)
  released.close()

  const [upgraded, created] = ['keys', 'new'].map((name) => {
    const database = openDatabase(join(folder, name), KEY_MIGRATIONS)
    const schema = database.prepare('SELECT sql FROM sqlite_schema ORDER BY name').all()
    const secrets = database.prepare('SELECT name, bytes FROM secrets').all()
    database.close()
    return { schema, secrets }
  })
  expect(upgraded).toEqual({ schema: created?.schema, secrets: [secret] })
})
