import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve, sep } from 'node:path'
import { expect, it } from 'vitest'
import { assignResultNames, type FileNameRules, probeNameRules } from '../src/results/names.ts'
import { RunRecord } from '../src/results/record.ts'

const LINUX: FileNameRules = { ignoresCase: false, normalizesUnicode: false, hasReservedNames: false }

function namesOf(names: readonly string[], rules: Partial<FileNameRules> = {}): string[] {
  const inputs = names.map((name) => ({ path: resolve(`/in/${name}`), isTaskOf: () => false }))
  return assignResultNames(inputs, '/out', new Map(), { ...LINUX, ...rules }).map(({ name }) =>
    name.replaceAll(sep, '/'),
  )
}

it.each([
  [['A.txt', 'a.txt'], { ignoresCase: true }],
  [['\u00e9', 'e\u0301'], { normalizesUnicode: true }],
])(
  'CMP-9 changes one of the result names %j only if the file system treats the two as equal',
  (names, rules) => {
    expect(namesOf(names)).toEqual(names)
    expect(namesOf(names, rules)).toEqual([names[0], `in/${names[1]}`])
  },
)

it('CMP-9 escapes reserved names only on file systems that refuse them', () => {
  const names = ['12:30?.csv', 'aux.txt', 'end./auxiliary']
  expect(namesOf(names)).toEqual(names)
  expect(namesOf(names, { hasReservedNames: true })).toEqual([
    '12%3A30%3F.csv',
    '%61ux.txt',
    'end%2E/auxiliary',
  ])
})

it('CMP-9 shortens long names, and keeps them distinct', () => {
  const names = namesOf(['a', 'b'].map((last) => 'ö'.repeat(127) + last))
  expect(new Set(names).size).toBe(2)
  for (const name of names) expect(Buffer.byteLength(`${name}.failed`)).toBeLessThanOrEqual(255)
})

it('CMP-9 never places a result inside the NAME.files folder of another result', () => {
  expect(namesOf(['a', 'a.files/b'])).toEqual(['a', expect.stringMatching(/^b~\w{12}$/)])
})

it.runIf(process.platform === 'linux')(
  'CMP-9 leaves no files behind when it probes a folder’s naming rules',
  () => {
    const directory = mkdtempSync(join(tmpdir(), 'askee-probe-'))
    expect([probeNameRules(directory), readdirSync(directory)]).toEqual([LINUX, []])
    rmSync(directory, { recursive: true })
  },
)

it('CMP-9 renames an input’s result if another input now has a result name that differs only in letter case', () => {
  const directory = mkdtempSync(join(tmpdir(), 'askee-names-'))
  const record = new RunRecord(directory)
  const entry = (source: string) => ({
    source: resolve(source),
    key: 'k',
    campaign: 'c',
    index: 0,
    failure: null,
  })
  record.save([
    ['a', entry('/w/a')],
    ['A', entry('/x/A')],
    ['a', entry('/y/a')],
  ])
  writeFileSync(join(directory, 'a.out'), '')
  const inputs = ['/x/A', '/y/a'].map((path) => ({ path: resolve(path), isTaskOf: () => false }))
  const names = assignResultNames(inputs, directory, record.entries, { ...LINUX, ignoresCase: true })
  expect(names.map(({ name }) => name.replaceAll(sep, '/'))).toEqual(['x/A', 'a'])
  rmSync(directory, { recursive: true })
})
