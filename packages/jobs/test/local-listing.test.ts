import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { createPathMatcher, LocalListings } from '../src/results/local-listing.ts'
import { createPathGuard } from '../src/results/testable-paths.ts'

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
    const paths = [LONG, 'b.csv', 'c1.txt', 'run', 'run/d.csv', 'run/deep/e.csv']
    expect(paths.filter(createPathMatcher(pattern))).toEqual(expected)
  },
)

it('WSM-12 the network, the system and settings are not even tested', () => {
  const paths = [
    '/net/server/a',
    '/proc/self/root/net/a',
    '/ETC/a',
    join(homedir(), '.config/a'),
    join(folder, 'a'),
  ]
  const mayTest = createPathGuard(folder)
  expect(paths.filter(mayTest)).toEqual([join(folder, 'a')])
})
