/** `askee cc`, `askee c++` and `askee f77`. */
import { spawnSync } from 'node:child_process'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, parse } from 'node:path'
import { AskeeError } from '@askee/core'
import { isCxxSource, isFortranSource, parseCommandLine, type SourceFile } from './command-line.ts'
import { buildLibf2c, translateFortran } from './fortran.ts'
import { buildZlib, resolveCompilerFlags } from './libraries.ts'
import type { ToolchainOutput } from './output.ts'
import { resolveSharedLibraries, writeSharedLibrary } from './shared-library.ts'
import { findZig, type ZigInstallation } from './zig.ts'

/** Default compiler flags. They are placed before the user's flags, so that the user can override them. */
const DEFAULT_FLAGS = [
  // A makefile without -O would otherwise waste volunteers' time.
  '-O2',
  // Each iteration of a loop is metered, so unrolling short loops gains more than in native code.
  ...['-mllvm', '-unroll-threshold=600'],
  ...['-Qunused-arguments', '-Wno-unknown-warning-option', '-Wno-ignored-optimization-argument'],
  // Portable programs choose their POSIX code by these.
  ...['-D__unix__', '-D__unix'],
  // gcc up to 13 only warns about these.
  ...[
    'implicit-function-declaration',
    'implicit-int',
    'int-conversion',
    'incompatible-function-pointer-types',
    'return-mismatch',
  ].map((name) => `-Wno-error=${name}`),
  // The runtime's headers use this warning for differences from Linux. It must not stop a build with -Werror.
  '-Wno-error=deprecated-pragma',
  // The target has no thread-local storage. runtime/fibers.c swaps this section when it switches threads.
  ...['__thread', '_Thread_local'].map((word) => `-D${word}=${word} __attribute__((section("askee_tls")))`),
]
const CXX_FLAGS = [
  // g++ accepts these, and keeps the parts of the library that later standards have removed.
  ...['register', 'reserved-user-defined-literal', 'c++11-narrowing'].map((name) => `-Wno-error=${name}`),
  ...['AUTO_PTR', 'BINDERS', 'RANDOM_SHUFFLE', 'UNARY_BINARY_FUNCTION', 'UNEXPECTED_FUNCTIONS'].map(
    (name) => `-D_LIBCPP_ENABLE_CXX17_REMOVED_${name}`,
  ),
  '-Dthread_local=_Pragma("message \\"in a task, all threads share a thread_local variable; __thread gives each its own\\"") thread_local',
]

/** The flags for f2c's output. EQUIVALENCE aliases types, and old programs rely on overflow and on indexing past a declared bound. */
const TRANSLATED_FORTRAN_FLAGS = ['-w', '-fno-strict-aliasing', '-fwrapv', '-fwrapv-pointer']

/** For LLVM code that is optimized already. */
const WITHOUT_OPTIMIZER = ['-Xclang', '-disable-llvm-passes']

/** A failure that clang has already reported. */
class ToolFailure extends Error {}

/** Runs a compiler command line, and returns its exit code. */
export async function runCompilerCommand(
  given: readonly string[],
  driverIsCxx: boolean,
  report: ToolchainOutput,
): Promise<number> {
  const args = await withResponseFiles(given)
  const commandLine = parseCommandLine(args)
  const zig = await findZig(report)
  const zlib = await buildZlib(zig).catch((error: unknown) => {
    if (!(error instanceof AskeeError) || error.code !== 'cli/download') throw error
    report.note(`askee: warning: programs that need zlib will not build: ${error.message}`)
    return undefined
  })
  const { compilerFlags, links, inputs, output } = commandLine
  const runClang = async (source: SourceFile | undefined, options: readonly string[]): Promise<void> => {
    const isCxx = source === undefined ? driverIsCxx : isCxxSource(source, driverIsCxx)
    const language = source?.language ?? (isCxx ? 'c++' : 'none')
    const flags = [...(await resolveCompilerFlags(zig, isCxx)), ...DEFAULT_FLAGS, ...(isCxx ? CXX_FLAGS : [])]
    if (zlib !== undefined) flags.push('-idirafter', join(zlib, 'include'))
    const input = source === undefined ? [] : ['-x', language, source.path]
    run(zig, ['clang', ...flags, ...options, ...input])
  }
  const clang = (source: SourceFile | undefined, ...more: string[]): Promise<void> =>
    runClang(source, [...compilerFlags, ...more])

  const sources = inputs.filter((input) => typeof input !== 'string')
  const scratch = await mkdtemp(join(tmpdir(), 'askee-cc-'))
  const wantsCommon = args.findLast((arg) => /^-f(?:no-)?common$/.test(arg)) === '-fcommon'
  const wantsLto = args.findLast((arg) => /^-f(?:no-)?lto\b/.test(arg)) !== '-fno-lto'
  const quiet = ['-w', '-MF', join(scratch, 'dependencies')]
  // WebAssembly has no common symbols, so weak symbols take their place.
  const compileWithCommon = async (source: SourceFile, object: string, flags: readonly string[]) => {
    const path = join(scratch, 'common.ll')
    await runClang(source, [...flags, ...quiet, '-fcommon', '-S', '-emit-llvm', '-o', path])
    const code = await readFile(path, 'latin1')
    await writeFile(path, code.replace(/^(@\S+ = )common /gm, '$1weak '), 'latin1')
    await runClang({ path, language: 'ir' }, [...flags, ...quiet, ...WITHOUT_OPTIMIZER, '-c', '-o', object])
  }
  const compileFortran = async ({ path }: SourceFile, object: string): Promise<void> => {
    const fortran = /\.F\w*$/.test(path) || args.includes('-cpp') ? join(scratch, 'preprocessed.f') : path
    if (fortran !== path) {
      const flags = compilerFlags.filter((flag) => !/^-(?:f|std=|cpp$|J)/.test(flag))
      await runClang({ path, language: 'c' }, [...flags, '-w', '-E', '-P', '-traditional-cpp', '-o', fortran])
    }
    const translated = { path: join(scratch, 'fortran.c'), language: 'c' }
    const code = translateFortran(path, await readFile(fortran), compilerFlags, report)
    await writeFile(translated.path, code, 'latin1')
    const headers = `-I${join(await buildLibf2c(zig, report), 'include')}`
    const levels = compilerFlags.filter((flag) => flag.startsWith('-O'))
    await compileWithCommon(translated, object, [...TRANSLATED_FORTRAN_FLAGS, headers, ...levels])
  }
  const compileObject = async (source: SourceFile, object: string): Promise<void> => {
    const isC = source.path.endsWith('.c') && !isCxxSource(source, driverIsCxx)
    if (isFortranSource(source)) await compileFortran(source, object)
    else if (wantsCommon && source.path.endsWith('.c')) {
      // The first compilation gives the warnings and the dependency file.
      await clang(source, '-c', '-o', object)
      await compileWithCommon(source, object, compilerFlags)
    } else if (wantsLto && isC && /\.(?:o|obj)$/.test(object)) {
      // The bitcode goes to the object's path, because clang derives the dependency file and its target from that.
      await clang(source, '-flto', '-c', '-o', object)
      const [path, bitcode] = [join(scratch, 'object.bc'), await readFile(object)]
      await writeFile(path, bitcode)
      await clang({ path, language: 'ir' }, ...quiet, ...WITHOUT_OPTIMIZER, '-c', '-o', object)
      const { embedBitcode } = await import('./bitcode.ts')
      await embedBitcode(object, bitcode)
    } else await clang(source, '-c', '-o', object)
  }
  try {
    if (!links) {
      const makesObjects =
        args.includes('-c') && !args.some((arg) => /^-(?:[SEM]|MM|fsyntax-only|emit-llvm|###)$/.test(arg))
      for (const source of sources.length > 0 ? sources : [undefined]) {
        if (makesObjects && source !== undefined && (source.path.endsWith('.c') || isFortranSource(source)))
          await compileObject(source, output ?? `${parse(source.path).name}.o`)
        else await clang(source, ...(output === undefined ? [] : ['-o', output]))
      }
      return 0
    }
    const objectOf = (source: SourceFile): string => join(scratch, `${sources.indexOf(source)}.o`)
    for (const source of sources) await compileObject(source, objectOf(source))
    const files = inputs.map((input) => (typeof input === 'string' ? input : objectOf(input)))
    if (args.some((arg) => /^-(?:-?shared|dynamiclib)$/.test(arg))) {
      await writeSharedLibrary(zig, files, output ?? 'a.out')
      report.note(
        'askee: note: -shared makes a static library. Programs can link with it, but not dlopen it.',
      )
      return 0
    }
    const isCxx = driverIsCxx || files.some(isLibcxx) || sources.some((source) => isCxxSource(source, false))
    const libraries = files.filter((file) => !isLibcxx(file) && !isFortranLibrary(file))
    if (files.some(isFortranLibrary) || sources.some(isFortranSource))
      libraries.push(join(await buildLibf2c(zig, report), 'libf2c.a'))
    if (zlib !== undefined) libraries.push(`-L${zlib}`)
    // Imported lazily, because most calls only compile.
    const { linkProgram } = await import('./link.ts')
    const options = { isCxx, wantsLto, output: output ?? 'a.out', scratch }
    return (await linkProgram(zig, resolveSharedLibraries(libraries), options, report)) ? 0 : 1
  } catch (error) {
    if (error instanceof ToolFailure) return 1
    throw error
  } finally {
    await rm(scratch, { recursive: true })
  }
}

function isLibcxx(flag: string): boolean {
  return /^-l(?:stdc\+\+|c\+\+(?:abi)?)$/.test(flag)
}

function isFortranLibrary(flag: string): boolean {
  return /^-l(?:f2c|g2c|gfortran)$/.test(flag)
}

function run(zig: ZigInstallation, args: readonly string[]): void {
  const { status, error } = spawnSync(zig.command, args, { stdio: 'inherit' })
  if (error !== undefined)
    throw new AskeeError('cli/toolchain', `cannot run ${zig.command}: ${error.message}`)
  if (status !== 0) throw new ToolFailure()
}

/** Replaces each `@file` with the words in that file. */
async function withResponseFiles(args: readonly string[]): Promise<string[]> {
  const expand = async (arg: string): Promise<string[]> => {
    if (!arg.startsWith('@')) return [arg]
    const words = (await readFile(arg.slice(1), 'utf8')).match(/(?:"[^"]*"|'[^']*'|\\.|\S)+/g) ?? []
    return words.map((word) => word.replace(/"([^"]*)"|'([^']*)'|\\(.)/g, '$1$2$3'))
  }
  return (await Promise.all(args.map(expand))).flat()
}
