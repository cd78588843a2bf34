import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { beforeEach, describe, expect, it } from 'vitest'
import { AGENT_VERSION } from '../../apps/agent/src/version.ts'
import {
  CONTRIBUTORS_PAGE,
  describeSetup,
  type Setup,
  USERS_PAGE,
  writeFigures,
} from '../bench/documentation.ts'
import type { BenchmarkResult } from '../bench/measure.ts'

const PAGES = [USERS_PAGE, CONTRIBUTORS_PAGE]
const USERS = `# Title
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
<!-- bench hardware -->
| computer | hardware |
| --- | --- |
| 1 | slow |
| 3 | fast |
<!-- /bench -->
`
const OLD_ROWS = '| M-1 | first | 1 | 1 | 1 | Old |\n| M-1 | second | 1 | 1 | 1 |  |\n'
const CONTRIBUTORS = `# Title
<!-- bench all -->
| measure | what | limit | aim | figure | measured with |
| --- | --- | --- | --- | --- | --- |
${OLD_ROWS}| M-19 | first | 1 | 1 | 1 | Old |
| M-19 | second | 1 | 1 | 1 |  |
<!-- /bench -->
`
const SETUP: Setup = { version: 'New', hardware: 'slow', conditions: 'idle' }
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
const USER_RESULT: BenchmarkResult = { ...RESULT, what: 'wait', value: 0.5, isInUserTable: true }

describe('the figures that npm run bench writes', () => {
  let root: string
  const read = (page: string): string => readFileSync(join(root, page), 'utf8')
  const write = (page: string, text: string): void => writeFileSync(join(root, page), text)

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'askee-tables-'))
    for (const page of PAGES) mkdirSync(dirname(join(root, page)), { recursive: true })
    write(USERS_PAGE, USERS)
    write(CONTRIBUTORS_PAGE, CONTRIBUTORS)
    return () => rmSync(root, { recursive: true })
  })

  it('replace those of their measure, each on one page', () => {
    writeFigures('M-1', [{ results: [USER_RESULT, RESULT] }], SETUP, root)
    expect(PAGES.map(read)).toEqual([
      USERS.replace(
        'OLD',
        '| what | measured |\n| --- | --- |\n| wait | 0.5 s |\n\nBenchmark M-1, with New on computer 1, idle.',
      ),
      CONTRIBUTORS.replace(OLD_ROWS, '| M-1 | start | 2 s | 1 s | 1.23 s | New on computer 1, idle |\n'),
    ])
  })

  it('are inserted in the order of the ids if their measure is new', () => {
    writeFigures('M-4', [{ results: [RESULT] }], SETUP, root)
    expect(PAGES.map(read)).toEqual([
      USERS,
      CONTRIBUTORS.replace(
        OLD_ROWS,
        `${OLD_ROWS}| M-4 | start | 2 s | 1 s | 1.23 s | New on computer 1, idle |\n`,
      ),
    ])
  })

  it("appear to users in the benchmark's own table, if it has one", () => {
    const reports = [{ results: [RESULT] }, { results: [USER_RESULT], userTable: [['worst'], ['$&']] }]
    writeFigures('M-1', reports, SETUP, root)
    expect(read(USERS_PAGE)).toContain('-->\n| worst |\n| --- |\n| $& |\n')
  })

  it("are marked on the contributors' page if they miss their limit", () => {
    writeFigures(
      'M-1',
      [{ results: [RESULT, USER_RESULT].map((one) => ({ ...one, value: 3 })) }],
      SETUP,
      root,
    )
    expect(read(CONTRIBUTORS_PAGE)).toContain('| start | 2 s | 1 s | 3 s, **missed** |')
    expect(read(CONTRIBUTORS_PAGE)).toContain(
      '| wait | 2 s | 1 s | [see Speed](../researchers/speed.md), **missed** |',
    )
  })

  it.each([
    ['a benchmark was skipped', 'M-1', []],
    ['a figure is missing', 'M-1', [{ ...RESULT, value: Number.NaN }]],
    ['a control meets the limit', 'M-1', [{ ...RESULT, control: { what: 'slow', value: 2 } }]],
    ['the closing marker is missing', 'M-2', [RESULT]],
    ["the users' page has no block for them", 'M-4', [RESULT]],
  ])('are not written if %s', (_, id, results) => {
    expect(() => writeFigures(id, [{ results: [USER_RESULT] }, { results }], SETUP, root)).toThrow(
      'not written',
    )
    expect(PAGES.map(read)).toEqual([USERS, CONTRIBUTORS])
  })

  it('leave the other rows of the real table unchanged', () => {
    const page = readFileSync(CONTRIBUTORS_PAGE, 'utf8')
    write(CONTRIBUTORS_PAGE, page)
    write(USERS_PAGE, readFileSync(USERS_PAGE, 'utf8'))
    writeFigures('M-0', [{ results: [RESULT] }], SETUP, root)
    expect(read(CONTRIBUTORS_PAGE).replace(/^\| M-0 .*\n/m, '')).toBe(page)
  })

  it('state new hardware once, and refer to it by its number', () => {
    const setup = { ...SETUP, hardware: 'other' }
    writeFigures('M-4', [{ results: [RESULT] }], setup, root)
    writeFigures('M-1', [{ results: [USER_RESULT] }], setup, root)
    expect(read(USERS_PAGE)).toContain('| 1 | slow |\n| 3 | fast |\n| 4 | other |\n<!--')
    expect(read(USERS_PAGE)).toContain('Benchmark M-1, with New on computer 4, idle.')
    expect(read(CONTRIBUTORS_PAGE)).toContain('| New on computer 4, idle |')
  })

  it('name the version, the hardware, the load and the options', () => {
    expect(describeSetup(['--nodes', '100'])).toEqual({
      version: expect.stringMatching(new RegExp(`^Askee ${AGENT_VERSION} \\(\\w+\\)$`)),
      hardware: expect.stringMatching(/^\d+ CPUs .*, Node \d/),
      conditions: expect.stringMatching(/^load [\d.]+, options `--nodes 100`$/),
    })
  })
})
