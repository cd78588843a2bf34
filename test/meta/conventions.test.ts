import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { listProjectFiles, listRequirementTests } from '../../scripts/test-names.ts'

const MAX_LINES = 500
/**
 * Files that may use the system's clock and timers directly: the adapters that implement ports, and code that needs the real time
 * for processes or for TLS.
 */
const REAL_TIME = [
  'packages/network/src/patches/noise.ts',
  'packages/build-tools/',
  'packages/core/src/adapters/',
  'packages/sandbox/src/browser/',
  'packages/simulator/src/scenarios/foreground/',
  'packages/simulator/src/scenarios/interference/',
  'packages/simulator/src/scenarios/revoke/',
  'packages/fleet/src/connection.ts',
]

const files = listProjectFiles().filter((file) => existsSync(file))
const code = files.filter((file) => /\.(ts|tsx|rs|js|mjs)$/.test(file))
const packageSources = code.filter(
  (file) => /^packages\/[\w-]+\/src\//.test(file) && !/\/testing\//.test(file),
)

/** A file's code without its comments. */
function withoutComments(file: string): string {
  return readFileSync(file, 'utf8')
    .replace(/\/\*[\s\S]*?\*\//g, '')
    .replace(/^\s*\/\/.*$/gm, '')
}

describe('the codebase', () => {
  it('uses the system clock, randomness and timers only in the listed adapters', () => {
    const forbidden =
      /\bDate\.now\b|\bnew Date\(\)|\bperformance\.now\b|\bMath\.random\b|\brandomBytes\b|\brandomInt\b|\brandomFill\w*\b|\bhrtime\b|\brandomUUID\b|\bgetRandomValues\b|\bset(?:Timeout|Interval|Immediate)\(|\bAbortSignal\.timeout\(|node:timers/
    const offenders = packageSources
      .filter((file) => !REAL_TIME.some((path) => file.startsWith(path)))
      .filter((file) => forbidden.test(withoutComments(file)))
    expect(offenders).toEqual([])
  })

  it('starts Node only with the flag that keeps SIGUSR1 from opening its debugger', () => {
    const startsNode = /\bfork\(|(?:(?:spawn|execFile)\w*\)?\(\s*|file: )process\.execPath/g
    const count = (file: string, pattern: RegExp): number => withoutComments(file).match(pattern)?.length ?? 0
    const offenders = code
      .filter((file) => /^(?:apps|packages)\/[\w-]+\/src\//.test(file))
      .filter((file) => count(file, startsNode) > count(file, /--disable-sigusr1/g))
    expect(offenders).toEqual([])
  })

  it('keeps state machines free of await, ports and Node modules', () => {
    const machines = packageSources.filter(
      (file) => file.endsWith('machine.ts') || file.includes('/coordinator/'),
    )
    expect(machines.length).toBeGreaterThan(1)
    // Hashing is a pure function.
    const read = (file: string): string =>
      withoutComments(file).replace("import { hash } from 'node:crypto'", '')
    const offenders = machines.filter((file) => /\bawait\b|\basync\b|from 'node:/.test(read(file)))
    expect(offenders).toEqual([])
  })

  it(`has no file over ${MAX_LINES} lines`, () => {
    const long = code.filter((file) => readFileSync(file, 'utf8').split('\n').length > MAX_LINES)
    expect(long).toEqual([])
  })

  it('has no test whose name refers to an unknown requirement id', () => {
    const titles = JSON.parse(readFileSync('docs/requirements.json', 'utf8'))
    expect(listRequirementTests().filter((test) => !(test.requirement in titles))).toEqual([])
  })

  it('gives every package a README and a row in the list of packages', () => {
    const folders = new Set(packageSources.map((file) => file.split('/').slice(0, 2).join('/')))
    expect([...folders].filter((folder) => !existsSync(`${folder}/README.md`))).toEqual([])
    const list = readFileSync('packages/README.md', 'utf8')
    expect([...folders].filter((folder) => !list.includes(`\`${folder.split('/')[1]}\``))).toEqual([])
  })

  it('has a test script in every package with tests, for npm run check', () => {
    const folders = new Set(
      files.flatMap((file) => /^(packages|apps)\/[\w-]+(?=\/test\/.*\.test\.ts$)/.exec(file)?.[0] ?? []),
    )
    const scripts = [...folders].map(
      (folder) => JSON.parse(readFileSync(`${folder}/package.json`, 'utf8')).scripts?.test,
    )
    expect(scripts, 'scripts.test in package.json').toEqual(
      [...folders].map((folder) => `vitest run --root ../.. ${folder}/`),
    )
  })

  it('has the same version everywhere', () => {
    const check = spawnSync(process.execPath, ['scripts/version.ts', '--check'], { encoding: 'utf8' })
    expect(check).toMatchObject({ status: 0, stderr: '' })
  })

  it('pins every dependency to an exact version, with no registry URL in the lock file', () => {
    const manifests = files.filter((file) => /(^|\/)package\.json$/.test(file))
    const loose: string[] = []
    for (const file of manifests) {
      const { dependencies = {}, devDependencies = {} } = JSON.parse(readFileSync(file, 'utf8'))
      for (const [name, range] of Object.entries({ ...dependencies, ...devDependencies })) {
        if (!/^(npm:[\w-]+@)?\d+\.\d+\.\d+(-\w+)?$/.test(range as string))
          loose.push(`${file}: ${name} ${range}`)
      }
    }
    expect(loose).toEqual([])
    expect(readFileSync('package-lock.json', 'utf8')).not.toContain('"resolved": "http')
  })
})
