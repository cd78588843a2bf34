/** Runs the Rust tests of the native workspace. */
import { execFile, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { withCachedCrates } from '../../../scripts/crate-cache.ts'

const WORKSPACE = fileURLToPath(new URL('../../../native-sandbox/', import.meta.url))
const RUNNER = `target/release/askee-runner${process.platform === 'win32' ? '.exe' : ''}`
const WARDEN = RUNNER.replace('runner', 'warden')
const cargo = ['cargo', join(homedir(), '.cargo/bin/cargo')].find(answers)

/** Cargo settings that save a quarter of the build time: minimal debug information and no incremental builds. */
const QUICK_BUILD = { CARGO_PROFILE_DEV_DEBUG: 'line-tables-only', CARGO_INCREMENTAL: '0' }

/** Returns why `cargo test` cannot run here, or null if it can. */
export function cargoTestSkipReason(): string | null {
  if (cargo === undefined) return 'cargo is not installed'
  return existsSync(join(WORKSPACE, RUNNER)) ? null : 'not built: node scripts/build-native.ts'
}

/** Like {@link cargoTestSkipReason}, for tests that need a warden at the tier `contained`. */
export function wardenTestSkipReason(): string | null {
  const missing = cargoTestSkipReason()
  if (missing !== null) return missing
  const { stdout } = spawnSync(join(WORKSPACE, WARDEN), ['--probe'], { encoding: 'utf8' })
  return stdout.startsWith('{"tier":"contained"')
    ? null
    : `the tier contained cannot be had here: ${stdout.slice(0, 400)}`
}

export interface CargoTestResult {
  readonly status: number | null
  readonly passed: number
  /** The complete output, including any failures. */
  readonly text: string
}

/**
 * Runs `cargo test` in the unoptimized profile, without building wasmtime. A Rust test with a missing prerequisite
 * fails instead of being skipped.
 */
export async function runCargoTest(
  packages: readonly string[],
  ...testArgs: readonly string[]
): Promise<CargoTestResult> {
  const args = ['test', '--locked', '--offline', ...packages.flatMap((name) => ['--package', name])]
  const options = { cwd: WORKSPACE, env: { ...process.env, ...QUICK_BUILD, ASKEE_TEST_EVERYTHING: '1' } }
  await withCachedCrates({ purpose: packages.join('+'), folder: 'debug', cargo: cargo ?? '' }, () =>
    promisify(execFile)(cargo ?? '', [...args, '--no-run'], options),
  )
  const child = spawn(cargo ?? '', [...args, '--', ...testArgs], {
    ...options,
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  let text = ''
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (part: string) => {
      text += part
    })
  }
  const [status] = (await once(child, 'close')) as [number | null]
  const counts = [...text.matchAll(/^test result: \w+\. (\d+) passed/gm)].map(([, count]) => Number(count))
  return { status, passed: counts.reduce((sum, count) => sum + count, 0), text }
}

/** Builds one package of the workspace or of its dependencies in `targetDirectory`, and returns cargo's verbose log. */
export async function runCargoBuild(name: string, targetDirectory: string): Promise<string> {
  const args = [
    'build',
    '--locked',
    '--offline',
    '--verbose',
    '--package',
    name,
    '--target-dir',
    targetDirectory,
  ]
  return (await promisify(execFile)(cargo ?? '', [...args, '--color', 'never'], { cwd: WORKSPACE })).stderr
}

function answers(path: string): boolean {
  return spawnSync(path, ['--version'], { cwd: WORKSPACE, stdio: 'ignore' }).status === 0
}
