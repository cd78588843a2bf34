/** One call of a compiler command, and how it runs clang. */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { readFile, rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { AskeeError } from '@askee/core'
import { isCxxSource, type SourceFile } from './command-line.ts'
import { assertNoHostSizes } from './host-configuration.ts'
import { resolveCompilerFlags } from './libraries.ts'
import type { ToolchainOutput } from './output.ts'
import { hideFolders, listSourceFolders } from './private-folders.ts'
import { ensureLibrary, libraryPrefix } from './recipe.ts'
import { RECIPES } from './recipes.ts'
import type { ZigInstallation } from './zig.ts'

export type CompilerName = 'cc' | 'c++' | 'f77' | 'fc'

export interface Compilation {
  readonly name: CompilerName
  /** All arguments, with response files expanded. */
  readonly args: readonly string[]
  /** The arguments that concern the compiler, without those that do not apply to a task. */
  readonly flags: readonly string[]
  readonly zig: ZigInstallation
  /** A folder for temporary files. */
  readonly scratch: string
  readonly report: ToolchainOutput
}

/** Default compiler flags. They are placed before the user's flags, so that the user can override them. */
const DEFAULT_FLAGS = [
  // A makefile without -O would otherwise waste volunteers' time.
  '-O2',
  // As with gcc. The optimizer would otherwise assume that math functions leave errno alone.
  '-fmath-errno',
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
]

/** For LLVM code that is optimized already. */
export const WITHOUT_OPTIMIZER: readonly string[] = ['-Xclang', '-disable-llvm-passes']

/** A failure that a tool has already reported. The command exits with 1. */
export class ToolFailure extends Error {}

/**
 * Runs clang with the target's flags and `options`. If a header is missing that a library recipe provides, builds that library.
 * @throws ToolFailure
 */
export async function runClang(
  { name, zig, report }: Compilation,
  source: SourceFile | undefined,
  options: readonly string[],
): Promise<void> {
  const isCxx = source === undefined ? name === 'c++' : isCxxSource(source, name === 'c++')
  const language = source?.language ?? (isCxx ? 'c++' : 'none')
  const args = [
    ...['clang', ...(await resolveCompilerFlags(zig, isCxx)), ...DEFAULT_FLAGS, ...(isCxx ? CXX_FLAGS : [])],
    ...RECIPES.flatMap((recipe) => ['-idirafter', join(libraryPrefix(recipe), 'include')]),
    ...hideFolders(listSourceFolders(source?.path ?? '.', options)),
    ...options,
    ...(source === undefined ? [] : ['-x', language, source.path]),
  ]
  const input = source?.path === '-' ? report.stdin : ''
  for (;;) {
    const missing = RECIPES.filter((recipe) => !existsSync(libraryPrefix(recipe)))
    const { status, error, stdout, stderr } = spawnSync(zig.command, args, { input, maxBuffer: 1 << 30 })
    if (error !== undefined && status === null)
      throw new AskeeError('cli/toolchain', `cannot run ${zig.command}: ${error.message}`)
    const header = status === 0 ? undefined : /'(\S+)' file not found/.exec(String(stderr))?.[1]
    const recipe = missing.find(({ headers }) => header !== undefined && headers?.test(header))
    if (recipe === undefined) {
      report.stdout(stdout)
      report.stderr(stderr)
      if (status !== 0) throw new ToolFailure()
      return
    }
    await ensureLibrary(recipe, zig, report)
  }
}

/**
 * Like {@link runClang}, for the first pass over a C or C++ source.
 * @throws AskeeError `cli/usage` if the source was configured for this machine
 */
export async function runClangChecked(
  compilation: Compilation,
  source: SourceFile,
  options: readonly string[],
): Promise<void> {
  const { flags, scratch } = compilation
  const [list, preprocessed] = [join(scratch, 'headers'), join(scratch, 'preprocessed')]
  await writeFile(list, '')
  await runClang(compilation, source, [...options, '-Xclang', '-header-include-file', '-Xclang', list])
  if (source.path === '-') return
  const headers = (await readFile(list, 'utf8')).split('\n').map((line) => line.replace(/\\(.)/g, '$1'))
  const silent = { ...compilation, report: { ...compilation.report, stderr: () => undefined } }
  const preprocess = (given: readonly string[]) =>
    runClang(silent, source, [...given, ...quietFlags(compilation), '-E', '-P', '-o', preprocessed]).then(
      () => readFile(preprocessed, 'latin1'),
      () => undefined,
    )
  await assertNoHostSizes([source.path, ...headers], flags, scratch, preprocess).catch(async (error) => {
    // make would take the object for up to date.
    const output = options[options.lastIndexOf('-o') + 1] as string
    if ((await stat(output)).isFile()) await rm(output)
    throw error
  })
}

/** Flags for a second pass over a source, which must not repeat the warnings or replace the dependency file. */
export function quietFlags({ scratch }: Compilation): string[] {
  return ['-w', '-MF', join(scratch, 'dependencies')]
}

/** Compiles C with `-fcommon`. WebAssembly has no common symbols, so weak symbols take their place. */
export async function compileWithCommon(
  compilation: Compilation,
  source: SourceFile,
  object: string,
  flags: readonly string[],
): Promise<void> {
  const path = join(compilation.scratch, 'common.ll')
  const quiet = [...flags, ...quietFlags(compilation)]
  await runClang(compilation, source, [...quiet, '-fcommon', '-S', '-emit-llvm', '-o', path])
  const code = await readFile(path, 'latin1')
  await writeFile(path, code.replace(/^(@\S+ = )common /gm, '$1weak '), 'latin1')
  await runClang(compilation, { path, language: 'ir' }, [...quiet, ...WITHOUT_OPTIMIZER, '-c', '-o', object])
}
