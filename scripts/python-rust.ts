/** The linters of the Python package and the Rust workspace. Each function ends the process if a check fails. */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { withCachedCrates } from './crate-cache.ts'

const PYTHON_TOOLS = ['ruff==0.17.9', 'mypy==2.5.0']
/** The Python code that is linked into the runtime, from the Python package's folder. */
const RUNTIME_CODE = '../toolchain/runtime/python'
const WINDOWS_COMMAND = 'installers/windows/command.rs'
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
  ruff('format', '.', RUNTIME_CODE)
}

export function lintPython(): void {
  installPythonTools()
  ruff('check', '.', RUNTIME_CODE)
  ruff('format', '--check', '.', RUNTIME_CODE)
  run('packages/python', PYTHON, '-m', 'mypy', '--cache-dir', join(CACHE, 'mypy'), 'src', RUNTIME_CODE)
}

export async function lintRust(): Promise<void> {
  // The release build has compiled the macros and build scripts. Tests unwind, so with `abort` each dependency would be checked twice.
  const profile = ['--release', '--config', 'profile.release.panic="unwind"']
  const targets = ['--locked', '--workspace', '--all-targets']
  await withCachedCrates({ purpose: 'clippy', folder: 'release', cargo: 'cargo' }, () =>
    run('native-sandbox', 'cargo', 'clippy', '--quiet', ...targets, ...profile, '--', '-D', 'warnings'),
  )
  lintWindowsCommand()
}

/** `askee.exe` is in no workspace. It is checked only if Rust's library for Windows is installed. */
function lintWindowsCommand(): void {
  const target = '--target=x86_64-pc-windows-gnu'
  const library = spawnSync('rustc', ['--print=target-libdir', target], { encoding: 'utf8' }).stdout.trim()
  if (!existsSync(library)) {
    console.log(`Not checked: ${WINDOWS_COMMAND}, because Rust lacks the Windows target.`)
    return
  }
  const lints = ['-Dwarnings', '-Dunsafe_op_in_unsafe_fn', '-Dclippy::undocumented_unsafe_blocks']
  // The file reads these two paths at compile time.
  const env = { ...process.env, ASKEE_NODE: 'node.exe', ASKEE_SCRIPT: 'askee.js' }
  const args = [WINDOWS_COMMAND, '--edition=2024', target, '--emit=metadata', `--out-dir=${CACHE}`, ...lints]
  if (spawnSync('clippy-driver', args, { env, stdio: 'inherit' }).status !== 0) process.exit(1)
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
