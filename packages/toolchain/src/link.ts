/** Links a program with Askee's libraries, repairs calls that do not match the callee's signature, and adds thread support. */
import { spawnSync } from 'node:child_process'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type FiberPlan, repairCallSignatures, withFibers, withLauncher, withNamesOf } from '@askee/wasm'
import { extractBitcode, replaceObjectsWithBitcode } from './bitcode.ts'
import { refuseStructureResults } from './fortran/interop.ts'
import { addFortranLibraries } from './fortran/on-demand.ts'
import { defineLargestCommonBlocks, findBlockData } from './fortran.ts'
import { buildLibc, buildLibcxx, buildRuntimeLibrary, LIBC_FILES, resolveCompilerFlags } from './libraries.ts'
import type { ToolchainOutput } from './output.ts'
import { compileUnavailableFunctions, isUnavailableFunction } from './unavailable.ts'
import { runSetupCommand, type ZigInstallation } from './zig.ts'

const LINKER_FLAGS = [
  // 8 MiB of stack as on Linux, below the data so that an overflow traps.
  ...['--stack-first', '-z', 'stack-size=8388608', '--strip-debug', '--error-limit=0'],
  ...['fcntl', 'chmod', 'fchmod', 'getenv', 'unsetenv', 'sin', 'cos', 'tan', 'sinf', 'cosf', 'tanf'].map(
    (name) => `--wrap=${name}`,
  ),
]

/** The C functions that implement cooperative threads. A thread switch saves the call stack up to one of the `boundaries`. */
const FIBERS: FiberPlan = {
  suspend: '__askee_suspend',
  hasSuspended: '__askee_has_suspended',
  resumeFrame: '__askee_resume_frame',
  saveWord: '__askee_save_word',
  loadWord: '__askee_load_word',
  boundaries: [
    ...['__askee_run_thread', '__askee_fail', 'exit', 'vfprintf', 'vfscanf', 'fflush', 'fclose', 'fread'],
    ...['__fwritex', '__uflow', '__overflow', '__toread', '__fseeko_unlocked', '__ftello_unlocked'],
  ],
}

/** Patterns of linker errors, each with the advice to print for it. */
const LINK_HINTS: readonly (readonly [RegExp, string])[] = [
  [
    /unknown file type|neither Wasm object|not a WebAssembly/,
    'a file was compiled for this computer. Run make clean, and build everything with askee build.',
  ],
  [
    /unable to find library/,
    'libraries of this computer cannot be used. Build the library from source with askee build, and pass its folder with -L.',
  ],
  [
    /duplicate symbol/,
    'old C programs that define a variable in a header need -fcommon among their compiler flags.',
  ],
  [
    /undefined symbol: (?:__f2c_main|do_[fl]io|s_stop|s_copy)$/m,
    'link Fortran with askee f77, or add -lf2c.',
  ],
  [
    /undefined symbol: [a-z]\w*_$/m,
    'a name that ends in _ is a Fortran routine. Some intrinsics of gfortran are not available, and askee f77 lacks those of Fortran 90.',
  ],
  [
    /undefined symbol: ieee_get_flag$/m,
    'IEEE_GET_FLAG cannot work: a task has no floating-point exception flags.',
  ],
  [
    /undefined symbol: _FortranA\w+F128$/m,
    'this intrinsic function is not available for REAL(16) or COMPLEX(16).',
  ],
  [
    /undefined symbol/,
    'an undefined symbol belongs to a missing library, or is a system function that a task does not have.',
  ],
]

const SHARED_THREAD_LOCAL =
  "has a thread_local variable, which the program's threads would share. Declare it with __thread, as a pointer if it has a constructor, or as static if only one thread uses it."

const MISMATCH_WARNING = /^wasm-ld: warning: function signature mismatch: (.*)\n(?:>>> .*\n)*\n?/gm

/** LLVM and its linker replace a call with the wrong signature by a stub that traps. A stub's name contains one of these. */
const MISMATCH_STUBS = ['_bitcast_invalid', 'signature_mismatch:']

interface LinkOptions {
  readonly isCxx: boolean
  /** Whether to use link-time optimization where possible. */
  readonly wantsLto: boolean
  /** Whether the program is a configure test, which must not find a function that only fails. */
  readonly isProbe: boolean
  readonly output: string
  /** A folder for temporary files. */
  readonly scratch: string
}

/** Links the inputs into a WASI program. Returns false if the linker has reported an error. */
export async function linkProgram(
  zig: ZigInstallation,
  inputs: readonly string[],
  { isCxx, wantsLto, isProbe, output, scratch }: LinkOptions,
  report: ToolchainOutput,
): Promise<boolean> {
  const [libc, runtime] = [await buildLibc(zig, report), await buildRuntimeLibrary(zig)]
  const cxx = isCxx
    ? [
        '--wrap=__main_void',
        join(runtime, 'exceptions.cpp.o'),
        join(await buildLibcxx(zig, report), 'libc++.a'),
      ]
    : []
  const [linked, mapFile] = [join(scratch, 'linked'), join(scratch, 'map')]
  const libcFiles = LIBC_FILES.map((name) => join(libc, name))
  let args = [...LINKER_FLAGS, ...inputs, ...cxx, join(runtime, 'libaskee.a'), ...libcFiles]
  const runLinker = (all: readonly string[]) => {
    const options = { encoding: 'utf8', maxBuffer: 1 << 28 } as const
    const result = spawnSync(zig.command, ['wasm-ld', ...all, '-o', linked], options)
    if (result.error !== undefined) throw result.error
    return result
  }
  let hasFortran = false
  const unavailable: string[] = []
  /** Any link can reach more code, and so need more of LAPACK or of the Fortran library. */
  const linkWith = async (...more: string[]) => {
    args.push(...more)
    for (;;) {
      const result = runLinker([...args, `-Map=${mapFile}`])
      if (result.status === 0) return result
      const missing = Array.from(
        result.stderr.matchAll(/undefined symbol: (.*)/g),
        ([, name]) => name as string,
      )
      const failing = isProbe
        ? []
        : [...new Set(missing)].filter((name) => isUnavailableFunction(name) && !unavailable.includes(name))
      if (failing.length > 0) {
        unavailable.push(...failing)
        args.push(await compileUnavailableFunctions(zig, failing, scratch))
        continue
      }
      const completed = await addFortranLibraries(args, missing, zig, report)
      if (completed === undefined) return result
      args = completed
      hasFortran = true
    }
  }
  const readLinked = () => readFile(linked).catch(() => Buffer.alloc(0))
  let result = await linkWith()
  if (/undefined symbol: main$/m.test(result.stderr)) {
    args.unshift(join(runtime, 'main-reference.c.o'))
    result = await linkWith()
  }
  if (hasFortran) refuseStructureResults(result.stderr)
  if (/signature mismatch: main$/m.test(result.stderr))
    result = await linkWith(join(runtime, 'main-with-environment.c.o'))
  const linkExporting = (names: readonly string[]) =>
    linkWith(...names.map((name) => `--export-if-defined=${name}`))
  for (const [index, member] of (await findBlockData(await readLinked(), inputs)).entries()) {
    const [path, before] = [join(scratch, `block-data-${index}.o`), args]
    await writeFile(path, member)
    args = [path, ...args]
    result = await linkWith()
    // The program initializes the block itself.
    if (result.stderr.includes('duplicate symbol')) {
      args = before
      result = await linkWith()
    }
  }
  const commonBlocks = defineLargestCommonBlocks(await readLinked())
  if (commonBlocks !== '') {
    await writeFile(join(scratch, 'blocks.c'), commonBlocks)
    const flags = await resolveCompilerFlags(zig, false)
    await runSetupCommand(zig.command, ['clang', ...flags, '-c', 'blocks.c'], scratch)
    args.unshift(join(scratch, 'blocks.o'))
    result = await linkWith()
  }
  // The linker also warns about calls in code that it has dropped. Keeping a callee can bring such calls back.
  const mismatched: string[] = []
  while (result.status === 0) {
    const program = await readLinked()
    const warned = Array.from(result.stderr.matchAll(MISMATCH_WARNING), ([, name]) => name as string)
    const added = warned.filter(
      (name) => !mismatched.includes(name) && program.includes(`signature_mismatch:${name}`),
    )
    if (added.length === 0) break
    mismatched.push(...added)
    result = await linkExporting(added)
  }
  // The map lists each function that the program contains as `archive(object):(name)`.
  const map = await readFile(mapFile, 'utf8').catch(() => '')
  const hasThreads = map.includes('(fibers.c.o):(pthread_create)')
  const sharing = hasThreads ? /([^\s/]+):\(askee_thread_local\)/.exec(map)?.[1] : undefined
  if (sharing !== undefined) {
    report.note(`askee: error: ${sharing} ${SHARED_THREAD_LOCAL}`)
    return false
  }
  if (hasThreads) result = await linkExporting(Object.values(FIBERS).flat())

  report.stdout(result.stdout)
  report.stderr(result.stderr.replace(MISMATCH_WARNING, ''))
  for (const [pattern, hint] of LINK_HINTS)
    if (pattern.test(result.stderr)) report.note(`askee: note: ${hint}`)
  // With `-Wl,--version` the linker succeeds without linking.
  if (result.status !== 0 || map === '') return result.status === 0

  const warn = (names: readonly string[], problem: string): void => {
    if (names.length > 0) report.note(`askee: warning: ${output} refers to ${names.join(', ')}. ${problem}`)
  }
  warn(
    Array.from(map.matchAll(/\(unsupported\.c\.o\):\((\w+)\)/g), ([, name]) => name as string),
    'Such calls will fail, because a task has no other processes, timers, network or shared libraries.',
  )
  warn(unavailable, 'Such calls will fail with ENOSYS, because a task lacks these system functions.')
  if (map.includes('__rs_default'))
    warn(['std::random_shuffle'], 'In a task it ignores srand, and gives another order than with g++.')
  let { module, records: bitcode } = extractBitcode(await readFile(linked))
  if (mismatched.length > 0) {
    const repaired = repairCallSignatures(module)
    warn(
      repaired.unrepaired,
      'Such calls will trap, because they were compiled with a missing or wrong declaration.',
    )
    module = withNamesOf(repaired.module, module)
  } else if (wantsLto && bitcode.length > 1) {
    // Only without mismatches: the optimizer would turn such calls into traps that cannot be repaired. It also sees
    // mismatches that the first link cannot, such as `char` for `int`.
    args.unshift(join(runtime, 'libm-references.c.o'))
    const { status } = runLinker(await replaceObjectsWithBitcode(args, bitcode, scratch))
    const optimized = await readLinked()
    if (status === 0 && !MISMATCH_STUBS.some((name) => optimized.includes(name)))
      module = extractBitcode(optimized).module
    else report.note(`askee: note: ${output} was linked without link-time optimization, and may run slower.`)
  }
  if (hasThreads) module = withNamesOf(withFibers(module, FIBERS), module)
  await writeFile(output, process.env.ASKEE_BUILD_RUN ? withLauncher(module) : module, { mode: 0o777 })
  return true
}
