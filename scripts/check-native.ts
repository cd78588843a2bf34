/**
 * Type-checks the warden and the runner for macOS, and compiles and links them for Windows. It works on any host, and does not
 * run the resulting programs.
 *
 * The script uses rustup's targets if they are installed. Otherwise it builds the standard library from source with the Debian
 * packages rustc-web and rust-web-src, and links with gcc-mingw-w64-x86-64. When run as root on Debian, the script installs
 * these packages itself.
 * - `--optional`: a missing tool is only a warning. A compile error always fails.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'

const WORKSPACE = fileURLToPath(new URL('../native-sandbox/', import.meta.url))
const TARGETS = join(WORKSPACE, 'target/check')
const PACKAGES = ['rustc-web', 'rust-web-src', 'gcc-mingw-w64-x86-64']
const MINGW = 'x86_64-w64-mingw32-gcc'
const isOptional = process.argv.includes('--optional')

interface Target {
  readonly triple: string
  readonly directory: string
  /** The cargo command: `check` only type-checks, and `build` also links. */
  readonly command: 'check' | 'build'
}

/** A Rust compiler for one target. `library` is the path of the standard library's source, or null if the library is prebuilt. */
interface Compiler {
  readonly rustc: string
  readonly library: string | null
}

const missing: string[] = []
let failed = false

const cargo = [join(homedir(), '.cargo/bin/cargo'), 'cargo'].find(isRunnable)
if (cargo === undefined) missing.push('cargo is not installed (https://rustup.rs)')
else {
  checkTarget(cargo, { triple: 'aarch64-apple-darwin', directory: 'macos', command: 'check' })
  const command = canLinkForWindows() ? 'build' : 'check'
  checkTarget(cargo, { triple: 'x86_64-pc-windows-gnu', directory: 'windows', command })
  if (command === 'check') missing.push(`linking for Windows: no ${MINGW}`)
}
for (const reason of missing) log(`not done   ${reason}`)
log('Compiled is not run: docs/security/containment.md says what to run on macOS and Windows.')
process.exit(failed || (missing.length > 0 && !isOptional) ? 1 : 0)

function checkTarget(cargo: string, target: Target): void {
  const compiler = compilerFor(target.triple)
  if (compiler === null) {
    missing.push(
      `${target.triple}: neither rustup's target nor the library's source (${PACKAGES.join(', ')})`,
    )
    return
  }
  if (!tryFetch(cargo, target, compiler)) {
    missing.push(`${target.triple}: the crates could not be fetched`)
    return
  }
  compile(cargo, target, compiler, 'askee-warden')
  compile(cargo, target, compiler, 'askee-runner')
}

/** Finds the first compiler that has the target's standard library or its source. */
function compilerFor(triple: string): Compiler | null {
  const find = (): Compiler | null => {
    for (const rustc of ['rustc', '/usr/bin/rustc'].filter(isRunnable)) {
      const libraries = outputOf(rustc, '--print', 'target-libdir', '--target', triple)
      if (libraries !== '' && existsSync(libraries)) return { rustc, library: null }
      const library = join(outputOf(rustc, '--print', 'sysroot'), 'lib/rustlib/src/rust/library')
      if (existsSync(join(library, 'Cargo.lock'))) return { rustc, library }
    }
    return null
  }
  return find() ?? (tryInstall(PACKAGES) ? find() : null)
}

function canLinkForWindows(): boolean {
  return isRunnable(MINGW) || (tryInstall([PACKAGES[2] ?? '']) && isRunnable(MINGW))
}

/** Installs Debian packages if that is possible without a prompt. Returns whether it succeeded. */
function tryInstall(packages: readonly string[]): boolean {
  if (process.getuid?.() !== 0 || !isRunnable('apt-get')) return false
  log(`installing ${packages.join(' ')}`)
  const options = ['install', '-y', '-qq', '--no-install-recommends', ...packages]
  return spawnSync('apt-get', options, { stdio: 'ignore' }).status === 0
}

function options(target: Target, { library }: Compiler): string[] {
  const own = ['--target', target.triple, '--target-dir', join(TARGETS, target.directory)]
  return library === null ? own : [...own, '-Zbuild-std=std,panic_abort']
}

function environment(target: Target, { rustc, library }: Compiler): NodeJS.ProcessEnv {
  const own: NodeJS.ProcessEnv = { RUSTC: rustc }
  // Debug information would make the executable ten times larger.
  if (target.command === 'build') own.CARGO_PROFILE_DEV_DEBUG = '0'
  // wasmtime has one small C file, and Apple's compiler exists only on macOS. A stub suffices, because nothing is
  // linked.
  else if (process.platform !== 'darwin') own[`CC_${target.triple.replaceAll('-', '_')}`] = stubCCompiler()
  // `-Zbuild-std` is a nightly option.
  if (library !== null) own.RUSTC_BOOTSTRAP = '1'
  return { ...process.env, ...own }
}

/** Writes a stub C compiler that emits empty object files, and returns its path. */
function stubCCompiler(): string {
  const path = join(TARGETS, 'empty-objects')
  // The `cc` crate cannot identify this compiler, and may pass the output option in MSVC syntax.
  const text = `#!/bin/sh
while [ $# -gt 0 ]; do
  case "$1" in
    -o) : > "$2" ;;
    -Fo*) : > "\${1#-Fo}" ;;
  esac
  shift
done
`
  mkdirSync(TARGETS, { recursive: true })
  writeFileSync(path, text, { mode: 0o755 })
  return path
}

/** Fetches the crates of the workspace and the standard library. Returns whether it succeeded. */
function tryFetch(cargo: string, target: Target, compiler: Compiler): boolean {
  const library = compiler.library === null ? [] : ['-Zbuild-std=std,panic_abort']
  const { status } = spawnSync(
    cargo,
    ['fetch', '--locked', '--quiet', '--target', target.triple, ...library],
    {
      cwd: WORKSPACE,
      env: environment(target, compiler),
      stdio: 'ignore',
    },
  )
  return status === 0
}

function compile(cargo: string, target: Target, compiler: Compiler, name: string): void {
  const start = performance.now()
  const { status, stderr } = spawnSync(
    cargo,
    [target.command, ...options(target, compiler), '--locked', '--package', name, '--bin', name],
    { cwd: WORKSPACE, env: environment(target, compiler), encoding: 'utf8', maxBuffer: 1 << 28 },
  )
  const seconds = ((performance.now() - start) / 1000).toFixed(1)
  if (status !== 0) {
    failed = true
    process.stderr.write(stderr)
    log(`FAILED     ${name} for ${target.triple}`)
    return
  }
  const how = target.command === 'build' ? `linked     ${program(target, name)}` : `checked    ${name}`
  log(`${how} for ${target.triple}, ${seconds} s`)
}

/** Describes the linked executable, and fails the check unless it is a Windows executable. */
function program(target: Target, name: string): string {
  const path = join(TARGETS, target.directory, target.triple, 'debug', `${name}.exe`)
  if (readFileSync(path).subarray(0, 2).toString('latin1') !== 'MZ') {
    failed = true
    return `${name}: not a program of Windows`
  }
  return `${relative(WORKSPACE, path)} (${(statSync(path).size / 1e6).toFixed(1)} MB)`
}

function isRunnable(command: string): boolean {
  return spawnSync(command, ['--version'], { cwd: WORKSPACE, stdio: 'ignore' }).status === 0
}

function outputOf(command: string, ...args: string[]): string {
  const { status, stdout } = spawnSync(command, args, { cwd: WORKSPACE, encoding: 'utf8' })
  return status === 0 ? stdout.trim() : ''
}

function log(text: string): void {
  process.stderr.write(`${text}\n`)
}
