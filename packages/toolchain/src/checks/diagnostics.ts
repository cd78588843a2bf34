/** Runs clang's front end and its checker of allocations on a source, for the problems that the generated code does not show. */
import { resolve } from 'node:path'
import type { SourceFile } from '../command-line.ts'
import { type Compilation, runClang, ToolFailure } from '../compilation.ts'

export interface Finding {
  /** `FILE:LINE`, with an absolute path. */
  readonly place: string
  readonly text: string
}

export interface Findings {
  /** Constant expressions whose value depends on the size of `long`. */
  readonly constants: readonly Finding[]
  /** Pointers to a 64-bit integer where one to a `long` is expected, or the reverse, as in `scanf("%ld", &int64)`. */
  readonly pointers: readonly Finding[]
  /** Allocations whose size comes from another type than their elements have, and may be half of the native size. */
  readonly allocations: readonly Finding[]
}

const WARNINGS = [
  ...[
    'integer-overflow',
    'constant-conversion',
    'literal-conversion',
    'format',
    'incompatible-pointer-types',
  ],
  ...['shift-count-overflow', 'shift-overflow', 'shift-sign-overflow'],
]
const CONSTANT =
  /^shift count >= width|(?:with type|but|type \(|range value from .* to|conversion from .* to(?=.* changes value from -?\d+ to)) ?(?:'[^']*' \(aka )?'(?:const )?(?:unsigned )?long'/
const LONG_POINTER = /'(?:const |volatile )*(?:unsigned )?long \*'/
const LONG_LONG_POINTER = /'(?:const |volatile )*(?:unsigned )?long long \*'/
/** A typedef can hide a pointer or a `long`, so every other operand counts as one. */
const FIXED_SIZE =
  /sizeof operand type '(?:(?:const|signed|unsigned) )*(?:char|short|int|long long|float|double|u?int\d+_t)'/

/** Finds nothing in a source that does not compile. The compilation itself reports that. */
export async function diagnose(
  compilation: Compilation,
  source: SourceFile,
  flags: readonly string[],
): Promise<Findings> {
  let output = ''
  const stderr = (text: string | Uint8Array): void => {
    output = Buffer.from(text).toString()
  }
  const options = [
    ...flags.filter(
      (flag) => !/^-(?:w$|W(?!p,|no-error)|pedantic|f(?:no-)?(?:diagnostics|message|show))/.test(flag),
    ),
    ...['-MF', resolve(compilation.scratch, 'dependencies'), '-fsyntax-only', '-fno-color-diagnostics'],
    ...['-fno-caret-diagnostics', '-fno-wrapv', '-Wno-everything', ...WARNINGS.map((name) => `-W${name}`)],
    ...['-analyze', '-analyzer-checker=unix.MallocSizeof', '-analyzer-output=text-minimal'].flatMap(
      (flag) => ['-Xclang', flag],
    ),
  ]
  await runClang({ ...compilation, report: { ...compilation.report, stderr } }, source, options).catch(
    (error) => {
      if (!(error instanceof ToolFailure)) throw error
    },
  )
  const findings = Array.from(
    output.matchAll(/^(.+):(\d+):\d+: warning: (.*)/gm),
    ([, file = '', line, text = '']) => ({
      place: `${resolve(file)}:${line}`,
      text,
    }),
  )
  return {
    constants: findings.filter(({ text }) => CONSTANT.test(text)),
    pointers: findings.filter(({ text }) => LONG_POINTER.test(text) && LONG_LONG_POINTER.test(text)),
    allocations: findings.filter(
      ({ text }) => text.includes('[unix.MallocSizeof]') && !FIXED_SIZE.test(text),
    ),
  }
}
