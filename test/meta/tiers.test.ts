import { execFileSync, spawnSync } from 'node:child_process'
import { globSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { listPassedFiles, locateProgressFile } from '../tiers/progress.ts'
import { listSlowFiles, REQUIRED_IN_CI, ROOT } from '../tiers/tiers.ts'

function createFolder(files: Record<string, string>): string {
  const folder = realpathSync.native(mkdtempSync(join(tmpdir(), 'askee-tiers-')))
  onTestFinished(() => rmSync(folder, { recursive: true, maxRetries: 5 }))
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text)
  return folder
}

describe('test tiers', () => {
  const files = Array.from({ length: 20 }, (_, seconds) => `${seconds}.test.ts`)
  const durations = {
    'test/chaos/escape.test.ts': 500,
    'a.heavy.test.ts': 500,
    ...Object.fromEntries(files.map((file, seconds) => [file, seconds]).reverse()),
  }

  it.each([
    ['instant', 10],
    ['quick', 19],
    ['ci', 20],
    ['all', 20],
  ])('%s keeps the escape tests, and the fastest %i of 20 files', (tier, count) => {
    expect(listSlowFiles(tier, durations).filter((file) => file in durations)).toEqual(files.slice(count))
  })

  it('require only files that exist, so that renaming one cannot drop it from CI', () => {
    expect(
      REQUIRED_IN_CI.filter((pattern) => globSync(pattern).length !== pattern.split(',').length),
    ).toEqual([])
  })
})

describe('the progress of a long run', () => {
  const record = (files: Record<string, string>): string[] => {
    const cwd = createFolder(files)
    const args = ['run', '--globals', `--reporter=${join(ROOT, 'test/tiers/progress.reporter.ts')}`]
    const env = { ...process.env, ASKEE_TEST_PROGRESS: join(cwd, 'progress') }
    writeFileSync(env.ASKEE_TEST_PROGRESS, 'earlier\n')
    spawnSync(process.execPath, [join(ROOT, 'node_modules/vitest/vitest.mjs'), ...args], { cwd, env })
    return listPassedFiles(env.ASKEE_TEST_PROGRESS).map((file) => basename(file))
  }

  it('gains only the files that pass', () => {
    const files = { 'a.test.js': "it('a', () => {})", 'b.test.js': "it('b', () => expect.fail())" }
    expect(record(files)).toEqual(['earlier', 'a.test.js'])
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
