/**
 * `npm run check [-- COMMIT]`: the linters, the types, and the tests of the packages that have changed since that commit. The
 * default is the commit at which this branch left main. The cheapest checks come first, and the first failure ends the run.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { cargoTestSkipReason, runCargoTest } from '../test/e2e/sandbox/cargo.ts'
import { hasClippy, hasPython, lintPython, lintRust } from './python-rust.ts'
import { runTurbo } from './turbo.ts'

const fork = spawnSync('git', ['merge-base', 'HEAD', 'main'], { encoding: 'utf8' }).stdout?.trim()
const base = process.argv[2] ?? (fork || 'HEAD')
const changed = [
  ...listFiles('diff', '--name-only', '--no-renames', '-z', base, '--'),
  ...listFiles('ls-files', '--others', '--exclude-standard', '-z'),
].filter((file) => !file.endsWith('.md'))
const unchecked: string[] = []

const checksPython = canCheck(
  /^packages\/python\//,
  hasPython,
  'Python, because python3 or its venv is missing',
)
const checksRust = canCheck(
  /^native-sandbox\/|^installers\/.*\.rs$/,
  hasClippy,
  'Rust, because cargo or its clippy is missing',
)
// Most tests of these two packages are in `requester`.
const checksCluster = hasChanged(/^packages\/(compute-protocol|worker)\//)

if (checksPython) lintPython()
exitOnFailure(await runTurbo(['lint', '--filter=//']))
if (checksRust) await lintRust()
runNode(['scripts/build.ts', '--quiet'], { ASKEE_NATIVE: 'skip' })
exitOnFailure(await runTurbo(['typecheck', '--filter=//']))
if (checksRust) await testRust()
if (checksPython) runNode(['node_modules/vitest/vitest.mjs', 'run', '--project=unit*', 'python'])
const cluster = checksCluster ? ['--filter=@askee/requester'] : []
exitOnFailure(await runTurbo(['test', `--filter=[${base}]`, ...cluster]))

console.log(`Only the tests of the packages changed since ${base} have run. npm test covers the others.`)
for (const part of unchecked) console.log(`NOT CHECKED: ${part}.`)

function listFiles(...args: string[]): string[] {
  return execFileSync('git', args, { encoding: 'utf8' }).split('\0')
}

function hasChanged(folder: RegExp): boolean {
  return changed.some((file) => folder.test(file))
}

function canCheck(folder: RegExp, hasTools: () => boolean, otherwise: string): boolean {
  if (!hasChanged(folder)) return false
  if (hasTools()) return true
  unchecked.push(otherwise)
  return false
}

async function testRust(): Promise<void> {
  const missing = cargoTestSkipReason()
  if (missing !== null) return void unchecked.push(`the Rust unit tests (${missing})`)
  const { status, passed, text } = await runCargoTest(['askee-filter', 'askee-warden'])
  console.log(status === 0 ? `${passed} Rust unit tests have passed.` : text)
  exitOnFailure(status)
}

function runNode(args: readonly string[], variables: NodeJS.ProcessEnv = {}): void {
  const env = { ...process.env, ...variables }
  exitOnFailure(spawnSync(process.execPath, args, { stdio: 'inherit', env }).status)
}

function exitOnFailure(status: number | null): void {
  if (status !== 0) process.exit(status ?? 1)
}
