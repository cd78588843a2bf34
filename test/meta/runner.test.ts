import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { listProjectFiles } from '../../scripts/test-names.ts'
import { ROOT, toProjectPath } from '../runner/durations.ts'
import { locateProgressFile, readProgress } from '../runner/progress.ts'
import { pruneResults, readResults } from '../runner/results.ts'

const VITEST = join(ROOT, 'node_modules/vitest/vitest.mjs')

function createFolder(files: Record<string, string>): string {
  const folder = realpathSync.native(mkdtempSync(join(tmpdir(), 'askee-runner-')))
  onTestFinished(() => rmSync(folder, { recursive: true, maxRetries: 5 }))
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text)
  return folder
}

describe('a skipped test', () => {
  const run = (test: string, CI: string, other = "it('a', () => {})") => {
    const cwd = createFolder({ 'a.test.js': `${other}; ${test}` })
    const args = ['run', '--globals', `--reporter=${join(ROOT, 'test/runner/summary.reporter.ts')}`]
    const options = { cwd, env: { ...process.env, CI }, encoding: 'utf8' } as const
    return spawnSync(process.execPath, [VITEST, ...args], options)
  }

  it.each([
    "it.skipIf(true)('b', () => {})",
    "describe.runIf(false)('b', () => it('c', () => {}))",
    "it('b', ({ skip }) => skip('no compiler here'))",
    "it.todo('b')",
  ])('OPS-7 fails a run in CI: %s', (test) => {
    expect(run(test, 'true')).toMatchObject({
      status: 1,
      stdout: expect.stringContaining('CI must run every test'),
    })
  })

  it('OPS-7 fails any run in which no other test ran', () => {
    expect(run("it('b', ({ skip }) => skip('no compiler here'))", '', '')).toMatchObject({
      status: 1,
      stdout: expect.stringContaining('No test ran'),
    })
  })

  it.each([
    ['only for Windows', 'true'],
    ['the kernel lacks autogroups', 'true'],
    ['no compiler here', ''],
  ])('OPS-7 is printed with the reason "%s" if CI is "%s"', (reason, CI) => {
    const { status, stdout } = run(`it('b', ({ skip }) => skip('${reason}'))`, CI)
    expect(stdout).toContain(`a.test.js > b (${reason})\nTests: 1 passed, 0 failed, 1 skipped`)
    expect(status).toBe(0)
  })
})

it('OPS-7 CI runs every test file outside test/platform and test/soak', () => {
  const { stdout } = spawnSync(
    process.execPath,
    [VITEST, 'list', '--filesOnly', '--project=unit*', '--project=e2e*'],
    { encoding: 'utf8' },
  )
  const selected = stdout
    .trim()
    .split('\n')
    .map((line) => line.replace(/^\[.*?\] /, ''))
  const existing = listProjectFiles().filter((file) => /\.test\.tsx?$/.test(file) && existsSync(file))
  expect(selected.sort()).toEqual(existing.filter((file) => !/^test\/(platform|soak)\//.test(file)).sort())
})

describe('the progress of a long run', () => {
  const record = (files: Record<string, string>): string[] => {
    const cwd = createFolder(files)
    const args = ['run', '--globals', `--reporter=${join(ROOT, 'test/runner/progress.reporter.ts')}`]
    const env = { ...process.env, ASKEE_TEST_PROGRESS: join(cwd, 'progress') }
    writeFileSync(env.ASKEE_TEST_PROGRESS, 'earlier\n')
    spawnSync(process.execPath, [VITEST, ...args], { cwd, env })
    return readProgress(env.ASKEE_TEST_PROGRESS).map((line) => line.replace(/\S*\//, ''))
  }

  it('gains only the files that pass, with their times and skipped tests', () => {
    const passing = "it('a', () => {}); it('c', ({ skip }) => skip('no compiler'))"
    expect(record({ 'a.test.js': passing, 'b.test.js': "it('b', () => expect.fail())" })).toEqual([
      'earlier',
      expect.stringMatching(/^a\.test\.js\t[\d.]+$/),
      'skipped: a.test.js > c (no compiler)',
    ])
  })

  it('gains a file that skips all its tests', () => {
    expect(record({ 'a.test.js': "it.skip('a', () => {})" })).toContain(
      'skipped: a.test.js > a (see its condition)',
    )
  })

  it('gains nothing from a run with an unhandled error', () => {
    const test = "it('a', () => { Promise.reject(new Error()); return new Promise(setImmediate) })"
    expect(record({ 'a.test.js': test })).toEqual(['earlier'])
  })

  it('is valid until a source file changes', () => {
    const cwd = createFolder({ 'a.ts': '1' })
    execFileSync('git', ['init', '--quiet'], { cwd })
    const before = locateProgressFile(cwd)
    expect(locateProgressFile(cwd)).toBe(before)
    writeFileSync(join(cwd, 'a.ts'), '2')
    expect(locateProgressFile(cwd)).not.toBe(before)
  })
})

describe('the cached results', () => {
  const PASSING = "it('a', () => {}); it('b', () => {})"
  const record = (files: Record<string, string>) => {
    const cwd = createFolder(files)
    const [file, folder] = [join(cwd, 'results.json'), toProjectPath(cwd)]
    pruneResults(file, { [folder]: 'first' })
    const reporters = ['results', 'summary'].map(
      (name) => `--reporter=${ROOT}/test/runner/${name}.reporter.ts`,
    )
    const options = {
      cwd,
      env: { ...process.env, CI: '', ASKEE_TEST_RESULTS: file },
      encoding: 'utf8',
    } as const
    const run = (...args: string[]) =>
      spawnSync(process.execPath, [VITEST, 'run', '--globals', ...reporters, ...args], options)
    run()
    const list = () => Object.keys(readResults(file)[folder]?.files ?? {}).map((path) => basename(path))
    return { run, list, prune: (hash: string) => pruneResults(file, { [folder]: hash }) }
  }

  it('OPS-7 hold the files whose tests all passed, until their inputs change', () => {
    const { list, prune } = record({
      'passed.test.js': PASSING,
      'failed.test.js': `${PASSING}; it('c', () => expect.fail())`,
      'failed-hook.test.js': `${PASSING}; afterAll(() => expect.fail())`,
      'skipped.test.js': `${PASSING}; it.skip('c', () => {})`,
    })
    prune('first')
    expect(list()).toEqual(['passed.test.js'])
    prune('second')
    expect(list()).toEqual([])
  })

  it('OPS-7 gain nothing from a run with an unhandled error', () => {
    const test = "it('a', () => { Promise.reject(new Error()); return new Promise(setImmediate) })"
    expect(record({ 'a.test.js': test }).list()).toEqual([])
  })

  it('OPS-7 count as passed in the summary', () => {
    const { run } = record({ 'passed.test.js': PASSING, 'skipped.test.js': "it.skip('c', () => {})" })
    expect(run('skipped')).toMatchObject({
      status: 0,
      stdout: expect.stringMatching(/2 tests have passed earlier.*\nTests: 2 passed, 0 failed, 1 skipped/),
    })
  })
})
