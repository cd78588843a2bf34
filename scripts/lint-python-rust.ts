/** Runs ruff and mypy on the Python package, and clippy on the Rust workspace. Needs python3 and cargo. */
import { spawnSync } from 'node:child_process'
import { join, resolve } from 'node:path'
import { withCachedCrates } from './crate-cache.ts'

const PYTHON_TOOLS = ['ruff==0.17.8', 'mypy==2.5.0']
const CACHE = resolve('node_modules/.cache/lint')
const python = join(CACHE, 'venv', process.platform === 'win32' ? 'Scripts' : 'bin', 'python')

run('.', 'python3', '-m', 'venv', join(CACHE, 'venv'))
run('.', python, '-m', 'pip', 'install', '--quiet', '--disable-pip-version-check', ...PYTHON_TOOLS)
run('packages/python', python, '-m', 'ruff', 'check', '--no-cache', '.')
// For Python 3.9, ruff accepts syntax that it rejects, such as `a[b := c]`. So the syntax is held to that of 3.8.
const syntax = ['--select', 'E9', '--target-version', 'py38']
run('packages/python', python, '-m', 'ruff', 'check', '--no-cache', ...syntax, 'src')
run('packages/python', python, '-m', 'mypy', '--cache-dir', join(CACHE, 'mypy'), 'src')
// The release build has compiled the macros and build scripts. Tests unwind, so with `abort` each dependency would be checked twice.
const profile = ['--release', '--config', 'profile.release.panic="unwind"']
const targets = ['--locked', '--workspace', '--all-targets']
await withCachedCrates({ purpose: 'clippy', folder: 'release', cargo: 'cargo' }, () =>
  run('native-sandbox', 'cargo', 'clippy', '--quiet', ...targets, ...profile, '--', '-D', 'warnings'),
)

function run(cwd: string, command: string, ...args: readonly string[]): void {
  const { status, error } = spawnSync(command, args, { cwd, stdio: ['ignore', 'inherit', 'inherit'] })
  if (status === 0) return
  process.stderr.write(
    `${command} ${args.slice(0, 2).join(' ')} failed${error ? `: ${error.message}` : ''}\n`,
  )
  process.exit(1)
}
