/** Translates a command line for gfortran or flang into options for flang's front end and arguments for `askee cc`. */
import { AskeeError } from '@askee/core'

export interface FortranCommandLine {
  /** The front end's options. It refuses those that it does not know, by name. */
  readonly flags: readonly string[]
  /** Files and linker flags, in their original order. */
  readonly inputs: readonly string[]
  readonly sources: readonly string[]
  readonly output: string | undefined
  /** The option that stops the command before the link. */
  readonly stage: string | undefined
}

/** Stands for `-fopenmp`: programs are built for one thread. */
export const OPENMP_MACRO = '-D_OPENMP=201511'

const SOURCE = /\.(?:f|for|ftn|fpp|f77|f90|f95|f03|f08|f18)$/i
const TAKES_VALUE = /^-(?:[DUIJoxLluz]|M[FTQ]|isystem|module|module-dir|Xlinker)$/
const FOR_LINKER = /^-(?:[lLuz]|Wl,|Xlinker|-?shared$|dynamiclib$)/

/** Options that do not change the results of a correct program, or that describe what flang always does. */
const IGNORED = new RegExp(
  `^-(?:${[
    // The runtime libraries of other compilers.
    'l(?:gfortran|quadmath|flang|pgmath|Fortran\\w+)',
    '[Wgm].*|v|std=.*|pedantic.*|pipe|pthread|pg|s|static.*|rdynamic|(?:no-)?pie|M(?:M?D|P|[FTQ].*)|x(?:f95|none)',
    // Meson before 1.6 takes flang for its predecessor, which had these options.
    'M(?:inform=.*|backslash|allocatable=03|standard|recursive)',
    `f(?:no-)?(?:${[
      '(?:diagnostics|color|max|check|bounds|stack|tree|loop|unroll|inline|align(?!-commons)|visibility|lto|cf|debug|file-prefix|opt-info)\\b.*',
      'pic|PIC|pie|PIE|plt|common|openmp.*|backtrace|dump-core|omit-frame-pointer|expensive-optimizations|strict-aliasing|wrapv',
      'fast-math|unsafe-math-optimizations|finite-math-only|math-errno|trapping-math|fp-contract=.*|fpe-.*|protect-parens|frontend-.*',
      'range-check|allow-.*|cray-pointer|dollar-ok|all-intrinsics|free-line-length-.*|preprocessed|recursive|external-blas',
    ].join('|')})`,
    'fno-second-underscore|falign-commons|fautomatic|frealloc-lhs|frecord-marker=4',
  ].join('|')})$`,
)

/** flang's equivalents of other compilers' options. */
const TRANSLATIONS: readonly (readonly [RegExp, string])[] = [
  [/^-O(?:fast|[4-9])$/, '-O3'],
  [/^-O[sgz]?$/, '-O2'],
  [/^-(?:J|module-dir|module)/, '-J'],
  [/^-fopenmp$/, OPENMP_MACRO],
  [/^-isystem/, '-I'],
  [/^-ffixed-line-length-/, '-ffixed-line-length='],
  [/^-(?:xf(?:77|95)-cpp-input|Mpreprocess)$/, '-cpp'],
  [/^-xf77$/, '-ffixed-form'],
]

/** @throws AskeeError `cli/usage` for a missing value */
export function parseFortranCommandLine(args: readonly string[]): FortranCommandLine {
  const [flags, inputs]: [string[], string[]] = [[], []]
  let [output, stage, modules]: (string | undefined)[] = []
  const words = args.values()
  for (const word of words) {
    const value = TAKES_VALUE.test(word) ? words.next().value : ''
    if (value === undefined) throw new AskeeError('cli/usage', `${word} needs a value`)
    const joined = TRANSLATIONS.reduce((flag, [from, to]) => flag.replace(from, to), word + value)
    if (/^-(?:[cES]|fsyntax-only)$/.test(word)) stage = stage === undefined || stage === '-c' ? word : stage
    else if (word.startsWith('-o')) output = joined.slice(2)
    else if (joined.startsWith('-J')) modules = joined.slice(2)
    else if (IGNORED.test(joined) && !word.startsWith('-Wl,')) continue
    else if (FOR_LINKER.test(word) || !word.startsWith('-')) inputs.push(word, ...(value ? [value] : []))
    else flags.push(joined)
  }
  if (modules !== undefined) flags.push('-module-dir', modules)
  return { flags, inputs, sources: inputs.filter((input) => SOURCE.test(input)), output, stage }
}
