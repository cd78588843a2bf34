import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { beforeEach, describe, expect, it } from 'vitest'
import { AGENT_VERSION } from '../../apps/agent/src/version.ts'
import { CONTRIBUTORS_PAGE, describeSetup, USERS_PAGE, writeTables } from '../bench/documentation.ts'
import type { BenchmarkResult } from '../bench/measure.ts'

const PAGES = [USERS_PAGE, CONTRIBUTORS_PAGE]
const PAGE = `# Title
<!-- bench M-19 -->
before
<!-- /bench -->
<!-- bench M-1 -->
OLD
<!-- /bench -->
<!-- bench M-2 -->
unclosed
<!-- bench M-3 -->
after
<!-- /bench -->
`
const RESULT: BenchmarkResult = {
  id: 'M-1',
  what: 'start',
  value: 1.234,
  unit: 's',
  least: 2,
  aim: 1,
  better: 'lower',
  references: [],
  control: { what: 'slow', value: 9 },
}

describe('the tables that npm run bench writes', () => {
  let root: string
  const read = (page: string): string => readFileSync(join(root, page), 'utf8')

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'askee-tables-'))
    for (const page of PAGES) {
      mkdirSync(dirname(join(root, page)), { recursive: true })
      writeFileSync(join(root, page), PAGE)
    }
    return () => rmSync(root, { recursive: true })
  })

  it('replace the figures and caption of one measure on both pages, and nothing else', () => {
    writeTables('M-1', [{ results: [{ ...RESULT, value: 0.5 }] }], 'First.', root)
    writeTables('M-1', [{ results: [RESULT] }], 'Second.', root)
    const tables = [
      '| what | measured |\n| --- | --- |\n| start | 1.23 s |',
      '| measure | limit | aim | figure |\n| --- | --- | --- | --- |\n| start | 2 s | 1 s | 1.23 s |',
    ]
    expect(PAGES.map(read)).toEqual(tables.map((table) => PAGE.replace('OLD', `${table}\n\nSecond.`)))
  })

  it("show users the benchmark's own table, if it has one", () => {
    writeTables(
      'M-1',
      [{ results: [RESULT] }, { results: [RESULT], userTable: [['worst'], ['$&']] }],
      '',
      root,
    )
    expect(read(USERS_PAGE)).toContain('-->\n| worst |\n| --- |\n| $& |\n')
  })

  it('mark a figure that misses its limit', () => {
    writeTables('M-1', [{ results: [{ ...RESULT, value: 3 }] }], '', root)
    expect(read(CONTRIBUTORS_PAGE)).toContain('| 3 s, **missed** |')
  })

  it.each([
    ['a benchmark was skipped', 'M-1', []],
    ['a figure is missing', 'M-1', [{ ...RESULT, value: Number.NaN }]],
    ['a control meets the limit', 'M-1', [{ ...RESULT, control: { what: 'slow', value: 2 } }]],
    ['the closing marker is missing', 'M-2', [RESULT]],
    ['the measure has no table', 'M-4', [RESULT]],
  ])('stay unchanged if %s', (_, id, results) => {
    expect(() => writeTables(id, [{ results: [RESULT] }, { results }], '', root)).toThrow('not written')
    expect(PAGES.map(read)).toEqual([PAGE, PAGE])
  })

  it('name the version and the hardware', () => {
    expect(describeSetup()).toMatch(new RegExp(`Askee ${AGENT_VERSION} \\(commit \\w+\\) on \\d+ CPUs`))
  })
})
