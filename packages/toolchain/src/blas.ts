/** Builds the BLAS routines that use Askee's SIMD kernels, which replace those of the reference BLAS and of GSL. */
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ensureCachedFolder } from './cache.ts'
import { filesIn, REVISION, RUNTIME } from './libraries.ts'
import { runSetupCommand, type ZigInstallation } from './zig.ts'

const SOURCES = join(RUNTIME, 'blas')
/** BLAS's prefixes: real and complex, in single and double precision. */
export const TYPES: readonly string[] = [...'sdcz']
const CBLAS = 'libcblas-kernels.a'
const FLAGS = [
  ...['--no-default-config', '--target=wasm32-wasi', '-mcpu=lime1', '-msimd128', '-ffreestanding', '-O2'],
  // Strength reduction would turn the constant offsets of loads into additions.
  ...['-mllvm', '-disable-lsr', '-nostdinc', '-w'],
]

/** The linker's name of each routine, with its function in routines.c. */
const ROUTINES: ReadonlyMap<string, { readonly type: string; readonly routine: string }> = new Map(
  TYPES.flatMap((type) =>
    ['gemm', 'gemv', ...('sd'.includes(type) ? ['dot'] : ['dotu', 'dotc'])].flatMap((name) => [
      [`${type}${name}_`, { type, routine: `fortran_${name}` }],
      [`cblas_${type}${name.replace(/dot[uc]/, '$&_sub')}`, { type, routine: `c_${name}` }],
    ]),
  ),
)

/** Compiles a source of `runtime/blas` for one type. */
export function compileBlasSource(
  zig: ZigInstallation,
  source: string,
  type: string,
  options: readonly string[],
  folder: string,
): Promise<void> {
  const args = [...FLAGS, '-isystem', join(zig.lib, 'include'), `-DTYPE='${type}'`, ...options]
  return runSetupCommand(zig.command, ['clang', ...args, join(SOURCES, source)], folder)
}

/** Returns the folder with an object file for each routine and each type's kernels, and with an archive of those for CBLAS. */
function buildBlas(zig: ZigInstallation): Promise<string> {
  const hash = createHash('sha256').update(JSON.stringify([FLAGS, [...ROUTINES]]))
  for (const path of filesIn(SOURCES, '*')) hash.update(readFileSync(path))
  return ensureCachedFolder(`blas-${REVISION}-${hash.digest('hex').slice(0, 12)}`, async (folder) => {
    const compileType = async (type: string): Promise<void> => {
      await compileBlasSource(zig, 'kernels.c', type, ['-c', '-o', `${type}.o`], folder)
      for (const [symbol, one] of ROUTINES) {
        const options = [`-DROUTINE=${one.routine}`, `-DSYMBOL=${symbol}`, '-c', '-o', `${symbol}.o`]
        if (one.type === type) await compileBlasSource(zig, 'routines.c', type, options, folder)
      }
    }
    for (const result of await Promise.allSettled(TYPES.map(compileType)))
      if (result.status === 'rejected') throw result.reason
    const members = [...TYPES, ...ROUTINES.keys().filter((symbol) => symbol.startsWith('cblas_'))]
    await runSetupCommand(zig.command, ['ar', 'rcs', CBLAS, ...members.map((name) => `${name}.o`)], folder)
  })
}

/** Returns an archive with the CBLAS routines that have kernels. */
export async function buildCblasKernels(zig: ZigInstallation): Promise<string> {
  return join(await buildBlas(zig), CBLAS)
}

/** Whether a symbol is a Fortran routine that has a kernel. */
export function hasKernel(symbol: string): boolean {
  return symbol.endsWith('_') && ROUTINES.has(symbol)
}

/** Returns the object files of Fortran routines that have kernels, and those of the kernels. */
export async function buildFortranKernels(
  zig: ZigInstallation,
  symbols: readonly string[],
): Promise<string[]> {
  if (symbols.length === 0) return []
  const folder = await buildBlas(zig)
  const names = new Set(symbols.flatMap((symbol) => [symbol, symbol.charAt(0)]))
  return Array.from(names, (name) => join(folder, `${name}.o`))
}
