/** Runs tla-checker, a second TLA+ model checker that shares no code with TLC. It is built from its Rust source. */
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import type { ModelCheckResult } from './tlc.ts'

const run = promisify(execFile)

const VERSION = '0.24.11'
const FOLDER = fileURLToPath(new URL(`../node_modules/.cache/askee/tla-checker-${VERSION}/`, import.meta.url))
const PROGRAM = join(FOLDER, 'bin/tla')

/** Builds the checker if necessary. Returns why it is unavailable, or null. */
export async function prepareSecondModelChecker(): Promise<string | null> {
  if (existsSync(PROGRAM)) return null
  const args = ['install', 'tla-checker', '--version', VERSION, '--locked', '--bin', 'tla', '--root', FOLDER]
  // Build time matters more here than run time.
  const settings = { CARGO_PROFILE_RELEASE_LTO: 'off', CARGO_PROFILE_RELEASE_CODEGEN_UNITS: '16' }
  try {
    await run('cargo', args, { env: { ...process.env, ...settings }, maxBuffer: 64 << 20 })
    return null
  } catch (error) {
    const isMissing = (error as { code?: unknown }).code === 'ENOENT'
    return isMissing ? 'there is no Rust on this machine' : 'Cargo cannot fetch or build it'
  }
}

/** Checks a model. `folder` contains `<module>.tla` and `<config>.cfg`. */
export async function runSecondModelChecker(
  folder: string,
  module: string,
  config: string,
): Promise<ModelCheckResult> {
  const { stdout } = await run(
    PROGRAM,
    [`${module}.tla`, '--config', `${config}.cfg`, '--allow-deadlock', '--json'],
    { cwd: folder, maxBuffer: 64 << 20 },
  ).catch((error: { stdout: string }) => error)
  const answer = stdout.split('\n').findLast((line) => line.startsWith('{')) ?? '{}'
  const { status, stats } = JSON.parse(answer) as {
    status?: string
    stats?: { states_explored: number }
  }
  return { holds: status === 'ok', states: stats?.states_explored ?? 0, output: stdout }
}
