/** The linters of the Python package and the Rust workspace. Each function ends the process if a check fails. */
import { spawnSync } from 'node:child_process'
import { join, resolve } from 'node:path'
import { withCachedCrates } from './crate-cache.ts'

const PYTHON_TOOLS = ['ruff==0.17.8', 'mypy==2.5.0']
const CACHE = resolve('node_modules/.cache/lint')
const PYTHON = join(CACHE, 'venv', process.platform === 'win32' ? 'Scripts' : 'bin', 'python')

export function hasPython(): boolean {
  return succeeds('python3', '-c', 'import venv, ensurepip')
}

export function hasClippy(): boolean {
  return succeeds('cargo', 'clippy', '--version')
}

export function formatPython(): void {
  installPythonTools()
  ruff('format', '.')
}

export function lintPython(): void {
  installPythonTools()
  ruff('check', '.')
  // For Python 3.9, ruff accepts syntax that it rejects, such as `a[b := c]`. So the syntax is held to that of 3.8.
  ruff('check', '--select', 'E9', '--target-version', 'py38', 'src')
  ruff('format', '--check', '.')
  run('packages/python', PYTHON, '-m', 'mypy', '--cache-dir', join(CACHE, 'mypy'), 'src')
}

export async function lintRust(): Promise<void> {
  // The release build has compiled the macros and build scripts. Tests unwind, so with `abort` each dependency would be checked twice.
  const profile = ['--release', '--config', 'profile.release.panic="unwind"']
  const targets = ['--locked', '--workspace', '--all-targets']
  await withCachedCrates({ purpose: 'clippy', folder: 'release', cargo: 'cargo' }, () =>
    run('native-sandbox', 'cargo', 'clippy', '--quiet', ...targets, ...profile, '--', '-D', 'warnings'),
  )
}

export function installPythonTools(): void {
  if (!succeeds(PYTHON, '-c', 'import pip')) run('.', 'python3', '-m', 'venv', '--clear', join(CACHE, 'venv'))
  run('.', PYTHON, '-m', 'pip', 'install', '--quiet', '--disable-pip-version-check', ...PYTHON_TOOLS)
}

function ruff(command: string, ...args: readonly string[]): void {
  run('packages/python', PYTHON, '-m', 'ruff', command, '--no-cache', ...args)
}

function succeeds(command: string, ...args: readonly string[]): boolean {
  return spawnSync(command, args, { cwd: 'native-sandbox', stdio: 'ignore' }).status === 0
}

function run(cwd: string, command: string, ...args: readonly string[]): void {
  const { status, error } = spawnSync(command, args, { cwd, stdio: ['ignore', 'inherit', 'inherit'] })
  if (status === 0) return
  process.stderr.write(
    `${command} ${args.slice(0, 3).join(' ')} failed${error ? `: ${error.message}` : ''}\n`,
  )
  process.exit(1)
}
