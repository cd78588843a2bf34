/**
 * Builds the warden and the runner into native-sandbox/target/release, where the agent finds them. Without them,
 * tasks run on the portable executor at a lower containment tier.
 * - `--warden`: skips the runner unless it was built before, because wasmtime takes minutes to compile. On Linux the
 *   warden alone can confine V8.
 * - `--optional`: prints a warning and exits with 0 if the build fails, for example without cargo or a static C
 *   library.
 * - `--escape`: also builds the escape suite's programs into native-sandbox/target/escape/release.
 * - `--quiet`: prints only warnings, and cargo's progress during the runner's first build.
 */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { withCachedCrates } from './crate-cache.ts'

const WORKSPACE = fileURLToPath(new URL('../native-sandbox/', import.meta.url))
const flags = new Set(process.argv.slice(2))
const SUFFIX = process.platform === 'win32' ? '.exe' : ''
const isFirstBuild = !existsSync(join(WORKSPACE, `target/release/askee-runner${SUFFIX}`))
const withRunner = !flags.has('--warden') || !isFirstBuild
/**
 * Flags for static linking. On Linux the runner starts in an empty root file system without shared libraries, and Windows may
 * lack vcruntime140.dll.
 */
const STATIC = process.platform === 'darwin' ? [] : ['--', '-C', 'target-feature=+crt-static']

/** Cargo's environment. A warden-only build skips optimization to finish sooner; the warden mostly makes system calls anyway. */
const environment = withRunner ? process.env : { ...process.env, CARGO_PROFILE_RELEASE_OPT_LEVEL: '0' }

const BUILD_ARGS = ['rustc', '--release', '--locked', '--offline']

const cargo = findCargo()
if (cargo === null) skipBuild('cargo is not installed (https://rustup.rs)')
if (withRunner && isFirstBuild) {
  process.stderr.write(
    'building native containment with cargo: once, some minutes (ASKEE_NATIVE=skip leaves it out)\n',
  )
}
// Cargo needs all dependencies of the workspace, even for crates that it does not build.
run('the crates could not be fetched', ['fetch', '--locked'])
if (withRunner) {
  await withCachedCrates({ purpose: 'build', folder: 'release', cargo }, () => {
    build('askee-warden')
    build('askee-runner')
  })
} else build('askee-warden', '--no-default-features')
// The seal is a shared library that Node loads. Only Linux confines V8.
if (process.platform === 'linux')
  run('askee-seal could not be built', [...BUILD_ARGS, '--package', 'askee-seal', '--lib'])
if (flags.has('--escape')) {
  await withCachedCrates({ purpose: 'escape', folder: 'escape/release', cargo }, () =>
    build('askee-warden', '--features', 'escape', '--target-dir', 'target/escape'),
  )
  build('askee-escape', '--target-dir', 'target/escape')
}
log(`built ${join(WORKSPACE, 'target/release')}: askee-warden${withRunner ? ', askee-runner' : ''}`)

function findCargo(): string | null {
  const name = `cargo${SUFFIX}`
  return [name, join(homedir(), '.cargo/bin', name)].find(isRunnable) ?? null
}

function isRunnable(path: string): boolean {
  if (path.includes('/') && !existsSync(path)) return false
  return spawnSync(path, ['--version'], { cwd: WORKSPACE, stdio: 'ignore' }).status === 0
}

function build(name: string, ...options: string[]): void {
  run(`${name} could not be built`, [...BUILD_ARGS, '--package', name, '--bin', name, ...options, ...STATIC])
}

function run(failure: string, args: string[]): void {
  const result = spawnSync(cargo ?? '', args, {
    cwd: WORKSPACE,
    env: environment,
    encoding: 'utf8',
    stdio: ['ignore', 'inherit', flags.has('--quiet') && !(withRunner && isFirstBuild) ? 'pipe' : 'inherit'],
  })
  if (result.status === 0) return
  process.stderr.write(result.stderr ?? '')
  skipBuild(`${failure} (cargo ${args.slice(0, 2).join(' ')})`)
}

function skipBuild(reason: string): never {
  process.stderr.write(
    `Without native containment: ${reason}.\n` +
      'Askee still works, but your files have only basic protection from tasks.\n',
  )
  process.exit(flags.has('--optional') ? 0 : 1)
}

function log(text: string): void {
  if (!flags.has('--quiet')) process.stderr.write(`${text}\n`)
}
