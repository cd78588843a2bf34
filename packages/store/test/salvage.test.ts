import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { lockDirectory, openDatabase, salvageDatabase } from '../src/index.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-salvage-'))
afterAll(() => rmSync(folder, { recursive: true }))

const [path, target] = [join(folder, 'jobs.db'), join(folder, 'new')]
const key = new Uint8Array(32).fill(1)
const LARGE = 2n ** 60n + 1n
const sql = `CREATE TABLE jobs (id INTEGER PRIMARY KEY, fuel INTEGER) STRICT;
  CREATE TABLE parts (job INTEGER, part INTEGER, bytes BLOB, PRIMARY KEY (job, part)) STRICT, WITHOUT ROWID;
  WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 199)
    INSERT INTO parts SELECT i / 10, i % 10, zeroblob(500) FROM n;
  INSERT INTO jobs SELECT DISTINCT job, ${LARGE} FROM parts`
const SCHEMA = [{ version: 1, sql }]
openDatabase(path, SCHEMA, { key }).close()
const intact = readFileSync(path)
const zeroed = (page: number): Buffer => Buffer.from(intact).fill(0, page * 4096, (page + 1) * 4096)

it.each([
  ['a zeroed page', zeroed(20), 18],
  ['a lost end', intact.subarray(0, 24 * 4096 + 100), 10],
])('STO-3 keeps the complete groups of rows around %s', (_, bytes, minimum) => {
  writeFileSync(path, bytes)
  expect(salvageDatabase(path, target, { key, group: { table: 'jobs', column: 'job' } })).toEqual(['parts'])
  expect(readFileSync(path).equals(bytes)).toBe(true)
  const database = openDatabase(target, SCHEMA, { key, name: 'jobs.db' })
  const jobs = database.prepare('SELECT count(*) FROM jobs WHERE fuel = ?').pluck().get(LARGE) as number
  expect(jobs).toBeGreaterThanOrEqual(minimum)
  expect(database.prepare('SELECT count(*) FROM parts').pluck().get()).toBe(10 * jobs)
  database.close()
})

it('STO-3 reports that everything is lost with the schema', () => {
  writeFileSync(path, zeroed(0))
  expect(salvageDatabase(path, target, { key })).toBe('all')
})

it.each(['', 'garbage'])('STO-3 reports that everything is lost if the file is only "%s"', (text) => {
  writeFileSync(path, text)
  expect(salvageDatabase(path, target, { key })).toBe('all')
})

it('STO-3 locks a directory whose lock file is damaged', () => {
  writeFileSync(join(folder, 'lock'), Buffer.alloc(4096, 7))
  const release = lockDirectory(folder)
  expect(() => lockDirectory(folder)).toThrow('in use')
  release()
})
