/**
 * The progress file of `npm run test:soak`. It has a line `PATH<tab>SECONDS` for each test file that has passed, followed by a line
 * `skipped: …` for each test that the file skipped.
 */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT } from './durations.ts'

/** Returns the progress file for a checkout's present contents, so that no result outlives a change. */
export function locateProgressFile(root: string = ROOT): string {
  const args = [
    'ls-files',
    '-z',
    '--cached',
    '--others',
    '--exclude-standard',
    ':!test/runner/durations.json',
  ]
  const hash = createHash('sha256')
  for (const file of execFileSync('git', args, { cwd: root, encoding: 'utf8' }).split('\0').sort()) {
    const path = join(root, file)
    if (statSync(path, { throwIfNoEntry: false })?.isFile())
      hash.update(`\0${file}\0`).update(readFileSync(path))
  }
  const folder = join(root, 'node_modules/.cache/test-progress')
  mkdirSync(folder, { recursive: true })
  return join(folder, hash.digest('hex'))
}

export function readProgress(file: string | undefined = process.env.ASKEE_TEST_PROGRESS): string[] {
  return file !== undefined && existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(0, -1) : []
}

export function listPassedFiles(): string[] {
  return readProgress().flatMap((line) => /^(.*)\t[\d.]+$/.exec(line)?.[1] ?? [])
}
