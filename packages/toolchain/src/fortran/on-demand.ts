/** Compiles the parts of flang's runtime library and of LAPACK that a link needs, and caches each object file. */
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { availableParallelism } from 'node:os'
import { basename, dirname, join, parse, resolve } from 'node:path'
import { renameWithRetry, syncFiles } from '@askee/core'
import { buildFortranKernels, hasKernel } from '../blas.ts'
import { filesIn, resolveCompilerFlags } from '../libraries.ts'
import { reportProgress, type ToolchainOutput } from '../output.ts'
import { libraryPrefix } from '../recipe.ts'
import { runSetupCommand, type ZigInstallation } from '../zig.ts'
import { compileFortranFile, type FrontEnd, runFlang, setUpFrontEnd } from './front-end.ts'
import { LAPACK, lapackFileOf } from './lapack.ts'

/** The runtime's files that take long to compile, and that many programs do not need, with the functions that they define. */
const OPTIONAL_FILES: Readonly<Record<string, RegExp>> = {
  'complex-reduction.c': /^_FortranA(?:Sum|Product|DotProduct|Reduce)Complex/,
  'dot-product.cpp': /^_FortranA(?:Cpp)?DotProduct/,
  'execute.cpp': /^_FortranAExecute/,
  'extrema.cpp': /^_FortranA(?:M(?:ax|in)(?:loc|val)|Norm2)/,
  'findloc.cpp': /^_FortranAFindloc/,
  'product.cpp': /^_FortranA(?:Cpp)?Product/,
  'reduce.cpp': /^_FortranA(?:Cpp)?Reduce/,
  'reduction.cpp': /^_FortranA(?:I?All|I?Any|Count|I?Parity)(?![a-z])/,
  'sum.cpp': /^_FortranA(?:Cpp)?Sum/,
}

/** Files that are never compiled whole: one for other targets, one that support.c replaces, and those of {@link MATMUL}. */
const UNUSED_FILES = ['pseudo-unit.cpp', 'exceptions.cpp', 'matmul.cpp', 'matmul-transpose.cpp']

/** MATMUL for one pair of types. All pairs would take minutes to compile, so each is a source of its own, named `FILE=MACRO`. */
const MATMUL = /^_FortranAMatmul(Transpose)?(Direct)?([A-Z][a-z]+)(\d+)([A-Z][a-z]+)(\d+)$/

/** The start of a symbol of the runtime library or of an intrinsic module. */
const RUNTIME_SYMBOL = /^(?:_FortranA|_QM(?=__fortran|iso_|ieee_))/

/**
 * Compiles what defines the missing symbols of a link.
 * @returns the linker's arguments with their object files, or undefined if that defines no more symbols
 */
export async function addFortranLibraries(
  args: readonly string[],
  missing: readonly string[],
  zig: ZigInstallation,
  report: ToolchainOutput,
): Promise<string[] | undefined> {
  const prefix = libraryPrefix(LAPACK)
  const wantsLapack = args.some((arg) => resolve(dirname(arg), '..') === prefix)
  const tuned = wantsLapack ? missing.filter(hasKernel) : []
  const names = new Set(missing.filter((symbol) => !hasKernel(symbol)).map(lapackFileOf))
  const routines = wantsLapack
    ? filesIn(prefix, 'routines/*').filter((path) => names.has(parse(path).name))
    : []
  if (routines.length + tuned.length === 0 && !missing.some((symbol) => RUNTIME_SYMBOL.test(symbol)))
    return undefined

  const frontEnd = await setUpFrontEnd(zig, report)
  const [runtime, lapack] = [join(frontEnd.folder, 'objects'), join(frontEnd.folder, basename(prefix))]
  const parts = await compileMissing(
    frontEnd,
    'the Fortran library',
    runtime,
    runtimeFilesFor(frontEnd, missing),
  )
  const present = new Set(args)
  // The linker does not check the signature of a call that loads a member of an earlier library, so such a call is not
  // repaired. Objects in Fortran and those of LAPACK therefore come first, and are not members.
  const first = [
    ...parts.filter((path) => path.endsWith('.f90.o')),
    ...(await compileMissing(frontEnd, 'LAPACK', lapack, routines)),
    ...(await buildFortranKernels(zig, tuned)),
  ].filter((path) => !present.has(path))
  const members = parts.filter((path) => !path.endsWith('.f90.o') && !present.has(path))
  if (first.length + members.length === 0) return undefined
  // f2c's library has routines of the same names, such as GETARG, that work only with its own main program.
  const kept = args.filter(
    (arg) => !(missing.includes('_FortranAProgramStart') && basename(arg) === 'libf2c.a'),
  )
  return [...first, ...kept, '--start-lib', ...members, '--end-lib']
}

function runtimeFilesFor({ folder }: FrontEnd, missing: readonly string[]): string[] {
  if (!missing.some((symbol) => RUNTIME_SYMBOL.test(symbol))) return []
  const files = '{runtime/*.{c,cpp},lib/Decimal/*.cpp,module/*.f90}'
  const whole = filesIn(join(folder, 'source'), files).filter((path) => {
    const { base, name, ext } = parse(path)
    const symbols = ext === '.f90' ? new RegExp(`^_QM${name}[A-Z]`) : (OPTIONAL_FILES[base] ?? RUNTIME_SYMBOL)
    return !UNUSED_FILES.includes(base) && missing.some((symbol) => symbols.test(symbol))
  })
  const products = [...new Set(missing)].flatMap((symbol) => {
    const [match, transpose, direct, ...types] = MATMUL.exec(symbol) ?? []
    if (match === undefined) return []
    const file = join(folder, 'source/runtime', transpose ? 'matmul-transpose.cpp' : 'matmul.cpp')
    return `${file}=MATMUL_${direct ? 'DIRECT_' : ''}INSTANCE(${types})`
  })
  return [...whole, ...products]
}

/** Compiles on all CPUs, and returns the object files. Concurrent links may compile the same file, so each object is renamed into place. */
async function compileMissing(
  frontEnd: FrontEnd,
  library: string,
  folder: string,
  sources: readonly string[],
): Promise<string[]> {
  const objectOf = (source: string): string => join(folder, `${basename(source)}.o`)
  const needed = sources.filter((source) => !existsSync(objectOf(source)))
  if (needed.length === 0) return sources.map(objectOf)
  await mkdir(folder, { recursive: true })
  const scratch = await mkdtemp(join(folder, 'partial-'))
  const pending = needed.entries()
  const worker = async (): Promise<void> => {
    for (const [index, source] of pending) {
      if (existsSync(objectOf(source))) continue
      if (index % 10 === 0)
        reportProgress(
          frontEnd.report,
          `Compiling ${library}, once: ${basename(source)} (${index + 1} of ${needed.length})`,
        )
      const object = join(scratch, `${index}.o`)
      await compileFile(frontEnd, source, object)
      await syncFiles([object])
      await renameWithRetry(object, objectOf(source))
    }
  }
  const results = await Promise.allSettled(Array.from({ length: availableParallelism() }, worker))
  await rm(scratch, { recursive: true, force: true })
  for (const result of results) if (result.status === 'rejected') throw result.reason
  return sources.map(objectOf)
}

async function compileFile(frontEnd: FrontEnd, name: string, object: string): Promise<void> {
  const [source = name, instance] = name.split(/=(?=MATMUL_)/)
  const { zig, folder } = frontEnd
  const isCxx = source.endsWith('.cpp')
  if (isCxx || source.endsWith('.c')) {
    const isRuntime = source.startsWith(folder)
    const flags = isRuntime
      ? ['-Isource/include', '-include', 'source/runtime/config.h']
      : ['-DADD_', `-I${join(source, '../../include')}`]
    if (instance !== undefined) flags.push(`-DINSTANCE=${instance}`)
    if (isCxx) flags.push('-std=c++17', '-fno-exceptions', '-fno-rtti', '-Wno-c++11-narrowing')
    // Optimizing FINDLOC for every combination of types takes minutes.
    const level = basename(source) === 'findloc.cpp' ? '-O0' : '-O2'
    const target = (await resolveCompilerFlags(zig, isCxx)).filter((flag) => flag !== '-fwasm-exceptions')
    return runSetupCommand(
      zig.command,
      ['clang', ...target, ...flags, level, '-w', '-c', source, '-o', object],
      folder,
    )
  }
  const flags = ['-w', '-cpp', '-module-dir', dirname(object)]
  // LAPACK's routines in Fortran 90 use its two modules.
  if (/[\\/]routines[\\/].*90$/.test(source))
    for (const module of ['la_constants.f90', 'la_xisnan.F90'])
      await runFlang(frontEnd, [...flags, '-fsyntax-only', join(dirname(source), module)])
  await compileFortranFile(frontEnd, source, object, flags)
}
