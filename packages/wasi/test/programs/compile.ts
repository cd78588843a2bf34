import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { ProgramFile, ProgramOutput } from '../../src/index.ts'

const FOLDER = fileURLToPath(new URL('.', import.meta.url))

/** PATH without npm's binaries, so that clang does not run npm's very slow JavaScript build of wasm-opt. */
export const COMPILER_PATH: string = (process.env.PATH ?? '')
  .split(delimiter)
  .filter((folder) => !folder.includes('node_modules'))
  .join(delimiter)

/** The commands that compile the same source natively and for WASI. */
interface Compiler {
  /** Command and arguments; `OUT` and `SOURCE` are replaced. */
  readonly native: readonly string[]
  readonly wasi: readonly string[]
  readonly env?: Readonly<Record<string, string>>
}

const C: Compiler = {
  native: ['clang', '-O2', '-o', 'OUT', 'SOURCE', '-lm'],
  wasi: ['clang', '--target=wasm32-wasi', '-O2', '-o', 'OUT', 'SOURCE'],
}
const CPP: Compiler = {
  native: ['clang++', '-std=c++17', '-O2', '-o', 'OUT', 'SOURCE'],
  wasi: ['clang++', '--target=wasm32-wasi', '-std=c++17', '-O2', '-fno-exceptions', '-o', 'OUT', 'SOURCE'],
}
const GO: Compiler = {
  native: ['go', 'build', '-o', 'OUT', 'SOURCE'],
  wasi: ['go', 'build', '-o', 'OUT', 'SOURCE'],
  env: { GOOS: 'wasip1', GOARCH: 'wasm' },
}

const COMPILERS: Readonly<Record<string, Compiler>> = { c: C, cpp: CPP, rs: rust(), go: GO }

function rust(): Compiler {
  const found = findWasiRustc()
  if (found === undefined) return { native: ['rustc-for-wasi'], wasi: ['rustc-for-wasi'] }
  const { rustc, target } = found
  const options = ['-O', '-o', 'OUT', 'SOURCE']
  return { native: [rustc, ...options], wasi: [rustc, '--target', target, ...options] }
}

/** Finds the first rustc on the PATH that can compile for WASI. A rustc that rustup installed may lack that target. */
export function findWasiRustc(): { readonly rustc: string; readonly target: string } | undefined {
  for (const rustc of ['rustc', '/usr/bin/rustc']) {
    // Older versions call the target wasm32-wasi.
    for (const target of ['wasm32-wasip1', 'wasm32-wasi']) {
      const asked = ['--print', 'target-libdir', '--target', target]
      const { stdout } = spawnSync(rustc, asked, { encoding: 'utf8' })
      if (existsSync((stdout ?? '').trim())) return { rustc, target }
    }
  }
  return undefined
}

export interface NativeAndWasiBuilds {
  /** Path of the native executable. */
  readonly native: string
  readonly wasi: Uint8Array
  remove(): void
}

/** Compiles a program in this directory for WASI. Returns undefined if its compiler is missing. */
export function compileForWasi(source: string): Uint8Array | undefined {
  const folder = mkdtempSync(join(tmpdir(), 'askee-program-'))
  const path = join(folder, 'program.wasm')
  try {
    return compile(source, 'wasi', path) ? readFileSync(path) : undefined
  } finally {
    rmSync(folder, { recursive: true })
  }
}

/** Compiles a program in this directory natively and for WASI. Returns undefined if its compiler is missing. */
export function compileNativeAndWasi(source: string): NativeAndWasiBuilds | undefined {
  const wasi = compileForWasi(source)
  if (wasi === undefined) return undefined
  const folder = mkdtempSync(join(tmpdir(), 'askee-program-'))
  const native = join(folder, 'program')
  const remove = (): void => rmSync(folder, { recursive: true })
  if (compile(source, 'native', native)) return { wasi, native, remove }
  remove()
  return undefined
}

/** Compiles a test program for one target. Returns false if the compiler is missing. */
function compile(source: string, target: 'native' | 'wasi', output: string): boolean {
  const compiler = COMPILERS[source.split('.').at(-1) ?? ''] as Compiler
  const [command = '', ...args] = compiler[target].map(
    (word) => ({ OUT: output, SOURCE: join(FOLDER, source) })[word] ?? word,
  )
  const env = { ...process.env, PATH: COMPILER_PATH, ...(target === 'wasi' && compiler.env) }
  try {
    execFileSync(command, args, { env, stdio: ['ignore', 'ignore', 'pipe'] })
    return true
  } catch (error) {
    if (isMissing(error)) return false
    throw error
  }
}

function isMissing(error: unknown): boolean {
  const { code, stderr } = error as { code?: string; stderr?: Buffer }
  // The compiler, its linker or its WebAssembly library is missing.
  return code === 'ENOENT' || /wasm-ld|file not found/.test(String(stderr))
}

/** Runs a native program in a fresh directory. */
export function runNative(
  program: string,
  started: {
    readonly args: readonly string[]
    readonly stdin: Uint8Array
    readonly files: readonly ProgramFile[]
    readonly env: Readonly<Record<string, string>>
  },
): ProgramOutput {
  const folder = mkdtempSync(join(tmpdir(), 'askee-run-'))
  for (const { path, bytes } of started.files) {
    mkdirSync(join(folder, dirname(path)), { recursive: true })
    writeFileSync(join(folder, path), bytes)
  }
  // Standard input is a file, as `program < file` gives it.
  const stdin = `${program}.stdin`
  writeFileSync(stdin, started.stdin)
  const words = ['-c', 'exec "$0" "$@" < "$STDIN_FILE"', program, ...started.args]
  const { stdout, stderr, status } = spawnSync('sh', words, {
    cwd: folder,
    env: { ...started.env, STDIN_FILE: stdin },
    maxBuffer: 1 << 28,
  })
  const given = new Set(started.files.map(({ path }) => path))
  const files = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name).slice(folder.length + 1))
    .filter((path) => !given.has(path))
    .map((path) => ({ path, bytes: readFileSync(join(folder, path)) }))
  rmSync(folder, { recursive: true })
  return { stdout, stderr, files, exitCode: status }
}
