/** Translates a command line for gcc or clang on Linux into arguments for clang and the WebAssembly linker. */
import { AskeeError } from '@askee/core'

export interface SourceFile {
  readonly path: string
  /** The language that a preceding `-x` option gave for this file, if any. */
  readonly language: string | undefined
}

export interface CompilerCommandLine {
  /** Whether the command links a program. False for `-c`, `-E`, `--version` and the like. */
  readonly links: boolean
  readonly compilerFlags: readonly string[]
  /** Sources, and the linker's files and flags, in their original order. */
  readonly inputs: readonly (SourceFile | string)[]
  readonly output: string | undefined
}

const STOPS_BEFORE_LINKING = /^-(?:[cSEM]|MM|fsyntax-only)$/
const TAKES_VALUE =
  /^-(?:[DUIoxLluz]|M[FTQ]|include|imacros|isystem|iquote|idirafter|isysroot|arch|mllvm|X(?:linker|clang|preprocessor)|-param)$/
const SOURCE = /\.(?:c|i|cc|cp|cpp|cxx|c\+\+|C|CPP|ii|s|S|h|hh|hpp)$|^-$/
const FORTRAN_77 = /\.(?:f|for|ftn|f77)$/i
const NEWER_FORTRAN = /\.f(?:90|95|03|08|18)$/i

/** Flags to drop because they do not affect results: those for a particular CPU, hardening, dynamic linking or parallelism. */
const IGNORED_FLAGS = new RegExp(
  `^-(?:${[
    'm(?:arch|tune|cpu|fpmath|fpu|float-abi|cmodel|branch-protection|macosx-version-min)=.*',
    'm(?:no-)?(?:32|64|mmx|s?sse.*|avx.*|fma|f16c|bmi2?|popcnt|lzcnt|aes|pclmul|cx16|omit-leaf-frame-pointer)',
    'f(?:no-)?(?:pic|PIC|pie|PIE|plt|common|openmp(?:=.*)?|lto(?:=.*)?|fat-lto-objects|stack-clash-protection|cf-protection.*)',
    // Askee's own flag, which checks/emit.ts reads.
    'fno-long-checks',
    // Optimizations that only gcc has.
    'f(?:no-)?(?:(?:tree|ipa|loop|graphite|sched|opt-info|vect-cost)\\b.*|predictive-commoning|aggressive-loop-optimizations)|mieee(?:-fp)?',
    '-?shared|dynamiclib|pthreads?|(?:no-)?pie|rdynamic|s|static(?:-.*)?|pg|arch|isysroot|stdlib=.*',
  ].join('|')})$`,
)
/** This machine's C headers, and OpenMP as Apple's clang enables it. */
const IGNORED_WITH_ARGUMENT = /^-(?:I|isystem)\/usr\/include\/?$|^-X(?:clang|preprocessor)-fopenmp$/
/** Library flags to drop: these libraries are always linked, or are not needed on a single thread. */
const BUILT_IN_LIBRARIES =
  /^-l(?:c|m|pthread|dl|rt|util|atomic|gomp|omp|gcc|gcc_s|stdc\+\+fs|wasi-emulated-.*)$/
const IGNORED_LINKER_FLAGS =
  /^--?(?:E|s|strip-all|export-dynamic|(?:no-)?as-needed|(?:start|end)-group|[()]|B.*|no-undefined|sort-common|warn-common|hash-style=.*|(?:enable|disable)-new-dtags|dead_strip|search_paths_first|headerpad_max_install_names|(?:soname|rpath|rpath-link|version-script|dependency-file)=.*)$/
const IGNORED_WITH_VALUE = /^--?(?:z|soname|rpath|rpath-link|version-script)$/
/** The SSE versions in ascending order. Each implies the earlier ones. */
const SSE_LEVELS = ['sse', 'sse2', 'sse3', 'ssse3', 'sse4.1']

/**
 * Splits a gcc command line into compiler flags, inputs and output, and drops the flags that do not apply to a task.
 * @throws AskeeError `cli/usage` for a missing value, or a source in Fortran 90 or later
 */
export function parseCommandLine(args: readonly string[]): CompilerCommandLine {
  const compilerFlags: string[] = []
  const inputs: (SourceFile | string)[] = []
  const filterLinkerFlags = createLinkerFlagFilter()
  let [output, language]: (string | undefined)[] = []
  let hasFiles = false
  const words = args.values()
  for (const word of words) {
    const value = TAKES_VALUE.test(word) ? words.next().value : undefined
    if (value === undefined && TAKES_VALUE.test(word))
      throw new AskeeError('cli/usage', `${word} needs a value`)
    const joined = word + (value ?? '')
    if (word === '-' || !word.startsWith('-')) {
      if (NEWER_FORTRAN.test(word))
        throw new AskeeError('cli/usage', `cannot compile ${word}: use askee fc for Fortran 90 and later`)
      hasFiles = true
      const isSource = language !== undefined || SOURCE.test(word) || FORTRAN_77.test(word)
      inputs.push(isSource ? { path: word, language } : word)
    } else if (word.startsWith('-o')) output = joined.slice(2)
    else if (word.startsWith('-x')) language = joined === '-xnone' ? undefined : joined.slice(2)
    else if (word.startsWith('-Wl,')) inputs.push(...filterLinkerFlags(word.split(',').slice(1)))
    else if (word === '-Xlinker') inputs.push(...filterLinkerFlags([value as string]))
    else if (word === '-z' || word === '-u') inputs.push(...filterLinkerFlags([word, value as string]))
    else if (/^-[lL]/.test(word)) inputs.push(...(BUILT_IN_LIBRARIES.test(joined) ? [] : [joined]))
    else if (!IGNORED_FLAGS.test(word) && !IGNORED_WITH_ARGUMENT.test(joined))
      compilerFlags.push(word, ...(value === undefined ? [] : [value]))
  }
  // Meson identifies the linker with -Wl,--version.
  const links =
    (hasFiles || inputs.includes('--version')) && !args.some((word) => STOPS_BEFORE_LINKING.test(word))
  // OpenMP 4.5 with one thread: the pragmas are ignored, and the runtime has an omp.h.
  const hasOpenMp = /^-fopenmp/.test(args.findLast((word) => /^-f(?:no-)?openmp(?:=|$)/.test(word)) ?? '')
  const macros = [...sseMacros(args), ...(hasOpenMp ? ['-D_OPENMP=201511'] : [])]
  return { links, compilerFlags: [...macros, ...compilerFlags], inputs, output }
}

/** Drops the flags of Linux and macOS linkers. The filter has state, because a flag and its value may come in separate calls. */
function createLinkerFlagFilter(): (flags: readonly string[]) => string[] {
  let pending: string | undefined
  return (flags) =>
    flags.flatMap((flag) => {
      const previous = pending
      pending = previous === undefined && IGNORED_WITH_VALUE.test(flag) ? flag : undefined
      if (previous === '-z' && flag.startsWith('stack-size=')) return ['-z', flag]
      return previous !== undefined || pending !== undefined || IGNORED_LINKER_FLAGS.test(flag) ? [] : [flag]
    })
}

/** Returns the `-D` flags for the requested SSE version. The runtime's headers implement SSE with WebAssembly vectors. */
function sseMacros(args: readonly string[]): string[] {
  let count = 0
  for (const word of args) {
    const [, negated, name = ''] = /^-m(no-)?(s?sse[\d.]*)$/.exec(word) ?? []
    const level = SSE_LEVELS.indexOf(name.replace(/^sse4.*/, 'sse4.1'))
    if (level >= 0) count = negated ? Math.min(count, level) : Math.max(count, level + 1)
  }
  return SSE_LEVELS.slice(0, count).map((name) => `-D__${name.toUpperCase().replace('.', '_')}__`)
}

export function isFortranSource({ path, language }: SourceFile): boolean {
  return language === undefined ? FORTRAN_77.test(path) : language.startsWith('f77')
}

export function isCxxSource({ path, language }: SourceFile, driverIsCxx: boolean): boolean {
  if (language !== undefined) return language.startsWith('c++')
  return /\.(?:cc|cp|cpp|cxx|c\+\+|C|CPP|ii|hh|hpp)$/.test(path) || (driverIsCxx && /\.[ch]$/.test(path))
}
