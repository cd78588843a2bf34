/** The compiler commands: `askee cc`, `askee c++`, `askee f77` and `askee fc`. */
import { readFileSync } from 'node:fs'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, parse, resolve, sep } from 'node:path'
import { emitCheckedCode } from './checks/emit.ts'
import {
  type CompilerCommandLine,
  isCxxSource,
  isFortranSource,
  parseCommandLine,
  type SourceFile,
} from './command-line.ts'
import {
  type Compilation,
  type CompilerName,
  compileWithCommon,
  quietFlags,
  runClang,
  runClangChecked,
  ToolFailure,
  WITHOUT_OPTIMIZER,
} from './compilation.ts'
import { buildLibf2c, translateFortran } from './fortran.ts'
import { describeHostConfiguration } from './host-configuration.ts'
import { resolveLibraries, writeSharedLibrary } from './linker-inputs.ts'
import type { ToolchainOutput } from './output.ts'
import { findZig } from './zig.ts'

/** The sources with which autoconf, CMake and Meson test the compiler. Link-time optimization would only delay them. */
const CONFIGURE_TEST = /^conftest\.|\/CMake(?:Scratch|Tmp)\/|\/meson-private\//
/** The programs that those tests and simple scripts link. CMake compiles and links in separate calls, so only the output identifies them. */
const CONFIGURE_PROGRAM = /\/(?:conftest(?:\.\w+)?|cmTC_\w+(?:\.\w+)?|meson-private\/.*|dev\/null)$/

/** Runs a compiler command line, and returns its exit code. */
export async function runCompiler(
  name: CompilerName,
  given: readonly string[],
  report: ToolchainOutput,
): Promise<number> {
  const args = await withResponseFiles(given)
  if (name === 'fc') {
    const { runFortranCompiler } = await import('./fortran/driver.ts')
    return runFortranCompiler(args, report, (rest) => runCompiler('cc', rest, report))
  }
  const commandLine = parseCommandLine(args)
  const zig = await findZig(report)
  const scratch = await mkdtemp(join(tmpdir(), 'askee-cc-'))
  // Clang reads a source more than once.
  const readsStdin = commandLine.inputs.some((input) => typeof input !== 'string' && input.path === '-')
  const output = readsStdin ? { ...report, stdin: report.stdin ?? readFileSync(0) } : report
  const compilation = { name, args, flags: commandLine.compilerFlags, zig, scratch, report: output }
  try {
    await (commandLine.links ? compileAndLink : compileOnly)(compilation, commandLine)
    return 0
  } catch (error) {
    if (error instanceof ToolFailure) return 1
    throw error
  } finally {
    await rm(scratch, { recursive: true })
  }
}

async function compileOnly(compilation: Compilation, { inputs, output }: CompilerCommandLine): Promise<void> {
  const { args, flags } = compilation
  const sources = inputs.filter((input) => typeof input !== 'string')
  const makesObjects =
    args.includes('-c') && !args.some((arg) => /^-(?:[SEM]|MM|fsyntax-only|emit-llvm|###)$/.test(arg))
  for (const source of sources.length > 0 ? sources : [undefined]) {
    if (makesObjects && source !== undefined && !/\.h(?:h|pp)?$/.test(source.path))
      await compileObject(compilation, source, output ?? `${parse(source.path).name}.o`, wantsLto(args))
    else await runClang(compilation, source, [...flags, ...(output === undefined ? [] : ['-o', output])])
  }
}

async function compileAndLink(
  compilation: Compilation,
  { inputs, output = 'a.out' }: CompilerCommandLine,
): Promise<void> {
  const { name, args, zig, scratch, report } = compilation
  const sources = inputs.filter((input) => typeof input !== 'string')
  const isShared = args.some((arg) => /^-(?:-?shared|dynamiclib)$/.test(arg))
  // A single file, such as a test program of a configure script, gains nothing from link-time optimization.
  const hasParts = inputs.filter((input) => typeof input !== 'string' || !/^-[^l]/.test(input)).length > 1
  const files: string[] = []
  for (const [index, input] of inputs.entries()) {
    const object = join(scratch, `${index}.o`)
    if (typeof input !== 'string')
      await compileObject(compilation, input, object, wantsLto(args) && (hasParts || isShared))
    files.push(typeof input === 'string' ? input : object)
  }
  if (isShared) {
    await writeSharedLibrary(zig, files, output)
    report.note('askee: note: -shared makes a static library. Programs can link with it, but not dlopen it.')
    return
  }
  const resolved = await resolveLibraries(files, zig, report)
  const isCxx = name === 'c++' || resolved.some(isLibcxx) || sources.some((one) => isCxxSource(one, false))
  const libraries = resolved.filter((file) => !isLibcxx(file) && !isFortranLibrary(file))
  if (name === 'f77' || resolved.some(isFortranLibrary) || sources.some(isFortranSource))
    libraries.push(join(await buildLibf2c(zig, report), 'libf2c.a'))
  // Imported lazily, because most calls only compile.
  const { linkProgram } = await import('./link.ts')
  const isProbe = CONFIGURE_PROGRAM.test(resolve(output).replaceAll(sep, '/'))
  const options = { isCxx, wantsLto: wantsLto(args), isProbe, output, scratch }
  if (!(await linkProgram(zig, libraries, options, report))) throw new ToolFailure()
  const configuration = sources.some(({ path }) => CONFIGURE_TEST.test(path))
    ? undefined
    : describeHostConfiguration('.')
  if (configuration !== undefined) report.note(`askee: warning: ${configuration}`)
}

async function compileObject(
  compilation: Compilation,
  source: SourceFile,
  object: string,
  withBitcode: boolean,
): Promise<void> {
  if (isFortranSource(source)) return compileFortran(compilation, source, object)
  const { name, args, flags, scratch } = compilation
  const wantsCommon =
    args.findLast((arg) => /^-f(?:no-)?common$/.test(arg)) === '-fcommon' && source.path.endsWith('.c')
  const isCxx = isCxxSource(source, name === 'c++')
  const isC = source.path.endsWith('.c') && !isCxx
  const code = canHaveChecks(source, object)
    ? await emitCheckedCode(compilation, source, object, wantsCommon ? ['-fcommon'] : [])
    : undefined
  const codeFlags = [...flags, ...quietFlags(compilation), ...(isCxx ? ['-fwasm-exceptions'] : [])]
  const clang = (...more: string[]) =>
    code === undefined
      ? runClangChecked(compilation, source, [...flags, ...more, '-c', '-o', object])
      : runClang(compilation, code, [...codeFlags, ...more, '-c', '-o', object])
  if (wantsCommon) {
    // The first compilation gives the warnings and the dependency file.
    if (code === undefined) await clang()
    await compileWithCommon(compilation, code ?? source, object, flags)
  } else if (withBitcode && isC && /\.(?:o|obj)$/.test(object) && !CONFIGURE_TEST.test(source.path)) {
    // The bitcode goes to the object's path, because clang derives the dependency file and its target from that.
    await clang('-flto')
    const [path, bitcode] = [join(scratch, 'object.bc'), await readFile(object)]
    await writeFile(path, bitcode)
    const options = [...flags, ...quietFlags(compilation), ...WITHOUT_OPTIMIZER, '-c', '-o', object]
    await runClang(compilation, { path, language: 'ir' }, options)
    const { embedBitcode } = await import('./bitcode.ts')
    await embedBitcode(object, bitcode)
  } else await clang()
}

/** A configure test must see the target as it is. An object that goes to a device cannot be read back. */
function canHaveChecks({ path, language }: SourceFile, object: string): boolean {
  const isCOrCxx =
    language === undefined ? !/\.[sS]$/.test(path) : /^c(?:\+\+|pp-output)?(?:-cpp-output)?$/.test(language)
  return isCOrCxx && !CONFIGURE_TEST.test(path) && !/^(?:-$|\/dev\/(?!shm\/)|nul$)/i.test(object)
}

/** The flags for f2c's output. EQUIVALENCE aliases types, and old programs rely on overflow and on indexing past a declared bound. */
const TRANSLATED_FORTRAN_FLAGS = [
  '-w',
  '-fno-math-errno',
  '-fno-strict-aliasing',
  '-fwrapv',
  '-fwrapv-pointer',
]

async function compileFortran(compilation: Compilation, { path }: SourceFile, object: string): Promise<void> {
  const { args, flags, zig, scratch, report } = compilation
  const fortran = /\.F\w*$/.test(path) || args.includes('-cpp') ? join(scratch, 'preprocessed.f') : path
  if (fortran !== path) {
    const kept = flags.filter((flag) => !/^-(?:f|std=|cpp$|J)/.test(flag))
    const options = [...kept, '-w', '-E', '-P', '-traditional-cpp', '-o', fortran]
    await runClang(compilation, { path, language: 'c' }, options)
  }
  const translated = { path: join(scratch, 'fortran.c'), language: 'c' }
  await writeFile(translated.path, translateFortran(path, await readFile(fortran), flags, report), 'latin1')
  const headers = `-I${join(await buildLibf2c(zig, report), 'include')}`
  const levels = flags.filter((flag) => flag.startsWith('-O'))
  await compileWithCommon(compilation, translated, object, [...TRANSLATED_FORTRAN_FLAGS, headers, ...levels])
}

function wantsLto(args: readonly string[]): boolean {
  return args.findLast((arg) => /^-f(?:no-)?lto\b/.test(arg)) !== '-fno-lto'
}

function isLibcxx(flag: string): boolean {
  return /^-l(?:stdc\+\+|c\+\+(?:abi)?)$/.test(flag)
}

function isFortranLibrary(flag: string): boolean {
  return /^-l(?:f2c|g2c|gfortran)$/.test(flag)
}

/** Replaces each `@file` with the words in that file. */
export async function withResponseFiles(args: readonly string[]): Promise<string[]> {
  const expand = async (arg: string): Promise<string[]> => {
    if (!arg.startsWith('@')) return [arg]
    const words = (await readFile(arg.slice(1), 'utf8')).match(/(?:"[^"]*"|'[^']*'|\\.|\S)+/g) ?? []
    return words.map((word) => word.replace(/"([^"]*)"|'([^']*)'|\\(.)/g, '$1$2$3'))
  }
  return (await Promise.all(args.map(expand))).flat()
}
