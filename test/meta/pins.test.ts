import { expect, it } from 'vitest'
import { findNewerPatch, findPins, type Pin, reportNewerPatches } from '../../scripts/pins.ts'

/** Interpolated, so that the release command does not take this file's examples for pins. */
const IS = '=='

it('OPS-7 finds the exact pins of npm, Cargo and PyPI, each once', () => {
  const root = {
    packageManager: 'npm@11.0.0',
    dependencies: { a: '1.2.3', own: '0.5.0', ranged: '^1.0.0' },
    devDependencies: { alias: 'npm:@scope/b@2.0.0-build1' },
    overrides: { parent: { c: '3.0.0' } },
  }
  const files = {
    'package.json': JSON.stringify(root),
    'own/package.json': JSON.stringify({ name: 'own', optionalDependencies: { a: '1.2.3' } }),
    'Cargo.toml':
      'version = "0.5.0"\nd = "=4.0.1"\ne = { optional = true, version = "=5.0.2" }\nf = { path = "f" }',
    'pyproject.toml': `science = ["g-h[all]${IS}6.0.3; python_version >= '3.12'", "i>=1.3"]`,
    'install.sh': `pip install j${IS}7.1`,
  }
  expect(findPins(new Map(Object.entries(files))).map((pin) => Object.values(pin).join(' '))).toEqual([
    'npm npm 11.0.0 package.json',
    'npm a 1.2.3 package.json',
    'npm @scope/b 2.0.0-build1 package.json',
    'npm c 3.0.0 package.json',
    'Cargo d 4.0.1 Cargo.toml',
    'Cargo e 5.0.2 Cargo.toml',
    'PyPI g-h 6.0.3 pyproject.toml',
    'PyPI j 7.1 install.sh',
  ])
})

it.for([
  ['36.0.9', '36.0.25 36.0.9 36.0.10 36.1.0 37.0.0', '36.0.25'],
  ['1.2.3', '1.2.2 1.2.3 1.20.4 1.3.0', undefined],
  ['1.2.3', '1.2.3 1.2.4-rc.1 1.2.4rc1', undefined],
  ['1.2.3', '1.2.3 1.2.3.post1', '1.2.3.post1'],
  ['7.1', '7.1.0', undefined],
  ['7.1', '7.1 7.1.1', '7.1.1'],
  ['3.5.0-build2', '3.5.0-build10 3.5.0-build2', '3.5.0-build10'],
  ['3.5.0-rc.1', '3.5.0 3.5.0-rc.2', '3.5.0'],
] as const)('OPS-7 the newer patch of %s among %s is %s', ([pinned, published, expected]) => {
  expect(findNewerPatch(pinned, published.split(' '))).toBe(expected)
})

const PUBLISHED: Record<string, string[]> = {
  current: ['1.0.0', '1.1.0'],
  old: ['1.0.0', '1.0.1'],
  empty: [],
}
const report = (...names: string[]) =>
  reportNewerPatches(
    names.map((name): Pin => ({ ecosystem: 'npm', name, version: '1.0.0', file: 'package.json' })),
    async ({ name }) => PUBLISHED[name] ?? Promise.reject(new Error('timeout')),
  )

it('OPS-7 reports newer patches and failed lookups', async () => {
  expect((await report('unreachable', 'current', 'old', 'empty')).text.split('\n')).toEqual([
    'npm old 1.0.0 has the patch 1.0.1 (package.json)',
    'npm empty 1.0.0 could not be checked: the registry lists no version 1.0',
    'npm unreachable 1.0.0 could not be checked: timeout',
    'Pinned dependencies: 1 current, 1 with a newer patch, 2 not checked.',
    '',
  ])
})

it.for(['current', 'old', 'empty', 'unreachable'])(
  'OPS-7 only a confirmed pin is current: %s',
  async (name) => {
    expect((await report(name)).isCurrent).toBe(name === 'current')
  },
)
