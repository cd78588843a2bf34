/** Builds a third-party program twice from the same sources: natively with gcc, and for WASI with clang. */
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { mkdir, rename } from 'node:fs/promises'
import { join } from 'node:path'
import type { Job, Program } from './catalog.ts'
import { BUILD_FOLDER, runTool, sourcePackage } from './debian.ts'

const SHIMS = join(import.meta.dirname, 'shims')
const NATIVE_OPTIONS = ['-O2', `-I${join(SHIMS, 'common')}`]
const WASI_OPTIONS = [
  ...['--target=wasm32-wasi', '-O2', '-msimd128', '-mbulk-memory', '-msign-ext', '-mnontrapping-fptoint'],
  // With -mbulk-memory, clang 14 cannot compile uses of errno under its default model.
  '-ftls-model=local-exec',
  ...[`-I${join(SHIMS, 'common')}`, `-I${join(SHIMS, 'wasi')}`],
  ...['getpid', 'signal', 'process-clocks'].flatMap((feature) => [
    `-D_WASI_EMULATED_${feature.toUpperCase().replace('-', '_')}`,
    `-lwasi-emulated-${feature}`,
  ]),
  '-Wl,--stack-first,-z,stack-size=8388608,--strip-debug',
]

export interface BuiltProgram {
  readonly name: string
  /** Path of the native executable. */
  readonly native: string
  /** Path of the WASI module. */
  readonly wasm: string
  /** Generates the input. Scale 1 takes a few native CPU seconds. */
  job(scale: number): Job
}

/** Returns the build tools that are not installed. */
export function missingTools(): string[] {
  const tools = ['apt-get', 'dpkg-source', 'gcc', 'clang', 'make', 'tclsh']
  return tools.filter((tool) => spawnSync('sh', ['-c', `command -v ${tool}`]).status !== 0)
}

/** Downloads and compiles the program, unless an earlier build used the same options and shims. */
export async function buildProgram(program: Program, log: (text: string) => void): Promise<BuiltProgram> {
  const source = await sourcePackage(program.sourcePackage)
  const { args, nativeArgs = [], wasiArgs = [] } = await program.configure(source)
  const compile = async (compiler: string, options: readonly string[], suffix: string): Promise<string> => {
    const command = [...args, ...options, '-w', '-lm']
    const path = join(BUILD_FOLDER, 'bin', `${program.name}-${cacheKey(command)}${suffix}`)
    if (existsSync(path)) return path
    log(`  compiling ${program.name} with ${compiler} …`)
    await mkdir(join(BUILD_FOLDER, 'bin'), { recursive: true })
    await runTool(compiler, [...command, '-o', `${path}.partial`], source)
    await rename(`${path}.partial`, path)
    return path
  }
  const [native, wasm] = await Promise.all([
    compile('gcc', [...NATIVE_OPTIONS, ...nativeArgs], ''),
    compile('clang', [...WASI_OPTIONS, ...wasiArgs], '.wasm'),
  ])
  return { name: program.name, native, wasm, job: (scale) => program.job(scale, source) }
}

/** A digest of the command and of the shims on its include path. */
function cacheKey(command: readonly string[]): string {
  const hash = createHash('sha256').update(command.join('\0'))
  for (const folder of command.flatMap((arg) => (arg.startsWith(`-I${SHIMS}`) ? [arg.slice(2)] : [])))
    for (const name of readdirSync(folder).sort()) hash.update(readFileSync(join(folder, name)))
  return hash.digest('hex').slice(0, 12)
}
