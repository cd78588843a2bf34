import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { LocalListings } from '../src/results/local-listing.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-listing-'))
afterAll(() => rmSync(folder, { recursive: true }))
for (const name of ['run/deep', 'empty', '.git']) mkdirSync(join(folder, name), { recursive: true })
const LONG = 'a'.repeat(100)
for (const name of ['b.csv', 'c1.txt', 'run/d.csv', 'run/deep/e.csv', '.git/f.csv', LONG])
  writeFileSync(join(folder, name), '')

it.for([
  ['*', [LONG, 'b.csv', 'c1.txt', 'run']],
  ['*/*.csv', ['run/d.csv']],
  ['**/*.csv', ['b.csv', 'run/d.csv', 'run/deep/e.csv']],
  ['[a-c][!.].???', ['c1.txt']],
  ['../*', []],
  [`${'*a'.repeat(50)}b`, []],
  ['**/'.repeat(160), []],
] as const)(
  'WSM-12 a local listing matches a pattern as Python does, in bounded time (%#)',
  ([pattern, expected]) => {
    expect([...new LocalListings(() => true).find(folder, pattern)]).toEqual(expected)
  },
)
