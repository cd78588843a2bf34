/** Compares a task's output with that of native runs. */
import type { ProgramOutput } from '@askee/wasi'
import type { NativeOutput } from './native-run.ts'
import { type Agreement, areClose, judgeFloats, NOISE_RANGE, TOLERANCES, worstOf } from './rules.ts'
import { findTimes } from './times.ts'

const { relative: RELATIVE_TOLERANCE, noise: MAX_NOISE } = TOLERANCES[8]
const NUMBER = /([-+]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[-+]?\d+)?)/i
/** The D of Fortran's `0.15D+03`, for which f2c prints an E. */
const FORTRAN_EXPONENT = /D(?=[-+]\d\d)(?<=\.\d+D)/g
const INTEGER = /^[-+]?\d+$/
/** A number with this many significant digits may also differ by one in the last of them. */
const MIN_ROUNDED_DIGITS = 4
/** If more lines than this vary between native runs, the others may agree only by chance. */
const MAX_VARYING_LINES = 3
/** How Matplotlib names itself in PNG, PDF, SVG and PostScript files. */
const FIGURE_MARKS = [
  'Software\0Matplotlib',
  '/Creator (Matplotlib',
  '<dc:title>Matplotlib v',
  '%%Creator: Matplotlib',
]

export interface Difference {
  /** Such as "standard output, line 3". */
  readonly place: string
  /** Undefined if the line or file is missing. */
  readonly task: string | undefined
  readonly native: string | undefined
}

export type Verdict =
  /** `ignored` has an entry for each line whose times differ. */
  | { readonly type: 'same'; readonly ignored: readonly string[] }
  | ({ readonly type: 'different' } & Difference)
  | { readonly type: 'unknown'; readonly reason: string }

/** The lines of a text, or binary content. */
type Content = string[] | Buffer

/** Compares the exit code, standard output and files. What varies between the native runs is left out. */
export function compareOutputs(task: ProgramOutput, natives: readonly NativeOutput[]): Verdict {
  const [ours, theirs] = [partsOf(task), natives.map(partsOf)]
  const names = new Set(theirs.flatMap((parts) => [...parts.keys()]))
  const hasStableNames = theirs.every(({ size }) => size === names.size)
  const verdicts = [...new Set([...names, ...(hasStableNames ? ours.keys() : [])])].map((name): Verdict => {
    const [content, others] = [ours.get(name), theirs.map((parts) => parts.get(name))]
    const verdict = comparePart(name, content, others)
    if (verdict.type === 'same' || ![content, ...others].every(isFigure)) return verdict
    return {
      type: 'unknown',
      reason: `the figure in the ${name} has other bytes, which depend on the date and on the versions of libraries`,
    }
  })
  const first = (wanted: Verdict['type']): Verdict | undefined => verdicts.find(({ type }) => type === wanted)
  const ignored = verdicts.flatMap((verdict) => (verdict.type === 'same' ? verdict.ignored : []))
  return first('different') ?? first('unknown') ?? { type: 'same', ignored }
}

function partsOf({ exitCode, signal, stdout, files }: NativeOutput): Map<string, Content> {
  return new Map([
    ['exit code', [signal ?? String(exitCode)]],
    ['standard output', contentOf(stdout)],
    ...files.map(({ path, bytes }) => [`file ${path}`, contentOf(bytes)] as const),
  ])
}

function isFigure(content: Content | undefined): boolean {
  const text = Array.isArray(content) ? content.slice(0, 30).join() : content
  return FIGURE_MARKS.some((mark) => text?.includes(mark))
}

function contentOf(bytes: Uint8Array): Content {
  if (bytes.includes(0)) return Buffer.from(bytes)
  // Latin-1 keeps different bytes different, whatever their encoding.
  const text = Buffer.from(bytes).toString('latin1')
  return text === '' ? [] : text.replace(/\r?\n$/, '').split(/\r?\n/)
}

function comparePart(
  name: string,
  task: Content | undefined,
  natives: readonly (Content | undefined)[],
): Verdict {
  const [native] = natives
  if (natives.some((one) => one?.length !== native?.length)) return varies(name)
  if (Array.isArray(task) && natives.every((one) => Array.isArray(one)))
    return compareText(name, task, natives)
  if (Buffer.isBuffer(task) && task.length === native?.length && natives.every((one) => Buffer.isBuffer(one)))
    return compareBinary(name, task, natives)
  const [ours, theirs] = [task, native].map((one) =>
    Buffer.isBuffer(one) ? `(${one.length} bytes of binary data)` : one && asUtf8(one[0] ?? ''),
  )
  return { type: 'different', place: name, task: ours, native: theirs }
}

function varies(name: string): Verdict {
  return { type: 'unknown', reason: `the native ${name} varies from run to run` }
}

function asUtf8(line: string | undefined): string | undefined {
  return line && Buffer.from(line, 'latin1').toString()
}

/** Compares contents of the same size. */
function compareBinary(name: string, task: Buffer, [native = task, ...others]: readonly Buffer[]): Verdict {
  if (others.some((one) => !one.equals(native))) return varies(name)
  if (task.equals(native)) return { type: 'same', ignored: [] }
  if (mayBeRounded(task, native, 8) || mayBeRounded(task, native, 4))
    return { type: 'unknown', reason: `the binary ${name} has other bytes, which look like rounded numbers` }
  const at = task.findIndex((byte, i) => byte !== native[i])
  const [ours, theirs] = [task, native].map((bytes) => `0x${bytes.toString('hex', at, at + 16)}`)
  return { type: 'different', place: `${name}, byte ${at + 1}`, task: ours, native: theirs }
}

/** Whether the contents agree as arrays of floating-point numbers of `width` bytes. */
function mayBeRounded(a: Buffer, b: Buffer, width: 4 | 8): boolean {
  if (a.length % width !== 0) return false
  const read = width === 8 ? 'readDoubleLE' : 'readFloatLE'
  for (let at = 0; at < a.length; at += width) {
    const [x, y] = [a[read](at), b[read](at)]
    if (x === y || a.compare(b, at, at + width, at, at + width) === 0) continue
    // Integers read as tiny numbers.
    if (!(Math.abs(x) > MAX_NOISE / NOISE_RANGE && Math.abs(1 - y / x) <= RELATIVE_TOLERANCE)) return false
  }
  return true
}

function compareText(name: string, task: readonly string[], natives: readonly string[][]): Verdict {
  const [native = []] = natives
  const placeOf = (i: number): string =>
    Math.max(task.length, native.length) > 1 ? `${name}, line ${i + 1}` : name
  const ignored: string[] = []
  let varying = 0
  let different: number | undefined
  let doubtful: number | undefined
  for (const [i, line] of native.entries()) {
    const runs = natives.map((lines) => lines[i] ?? '')
    if (runs.every((one) => one === task[i])) continue
    const times = findTimes(task[i] ?? '', runs)
    const mask = (text = ''): string => (times === undefined ? text : text.replace(times, '\0'))
    const [ours, theirs] = [mask(task[i]), mask(line)]
    const agreement = judgeLines(theirs, ours)
    if (runs.some((one) => judgeLines(theirs, mask(one)) === 'different')) varying++
    else if (agreement === 'different') different ??= i
    else if (agreement === 'doubtful') doubtful ??= i
    else if (times !== undefined && theirs !== line)
      ignored.push(`"${line.match(times)?.slice(0, 5).join(' ')}" in ${placeOf(i)}`)
  }
  if (task.length > 0 && varying > MAX_VARYING_LINES) return varies(name)
  const at = different ?? (task.length === native.length ? undefined : Math.min(task.length, native.length))
  if (at !== undefined)
    return { type: 'different', place: placeOf(at), task: asUtf8(task[at]), native: asUtf8(native[at]) }
  if (doubtful !== undefined)
    return {
      type: 'unknown',
      reason: `line ${doubtful + 1} of the ${name} differs in a number below ${MAX_NOISE}, which may be rounding noise`,
    }
  return varying > 0 ? varies(name) : { type: 'same', ignored }
}

/** Ignores spacing and the rounding of numbers. */
export function judgeLines(a: string, b: string): Agreement {
  if (a === b) return 'same'
  const split = (line: string): string[] => line.replace(FORTRAN_EXPONENT, 'E').split(NUMBER)
  const [left, right] = [split(a), split(b)]
  const plain = (text = ''): string => text.replace(/[ \t]+/g, ' ').replace(/^ | $|-(?=nan)/gi, '')
  if (left.length !== right.length || left.some((part, i) => i % 2 === 0 && plain(part) !== plain(right[i])))
    return 'different'
  return worstOf(left.map((part, i) => (i % 2 === 0 ? 'same' : judgePrinted(part, right[i] ?? ''))))
}

/** Like {@link judgeFloats}, but allows for the digits that printing has dropped, and for no noise outside the usual range. */
function judgePrinted(a: string, b: string): Agreement {
  const [x, y] = [Number(a), Number(b)]
  if (a === b || (x === 0 && y === 0)) return 'same'
  if ((INTEGER.test(a) && INTEGER.test(b)) || !Number.isFinite(x - y)) return 'different'
  const size = Math.max(Math.abs(x), Math.abs(y))
  const unit = Math.min(lastDigitUnit(a), lastDigitUnit(b))
  if (size >= unit * 10 ** (MIN_ROUNDED_DIGITS - 1) && Math.abs(x - y) <= 1.5 * unit) return 'same'
  if (areClose([x, 0], [y, 0], RELATIVE_TOLERANCE)) return 'same'
  if (![x, y].every(isInNoiseRange)) return 'different'
  return judgeFloats([x, 0], [y, 0]) === 'same' || [a, b].every(isMultipleOfLastBit) ? 'same' : 'doubtful'
}

function isInNoiseRange(x: number): boolean {
  return x === 0 || (Math.abs(x) > MAX_NOISE / NOISE_RANGE && Math.abs(x) < MAX_NOISE)
}

/** Whether the number is a multiple of the last bit of a double near 1. */
function isMultipleOfLastBit(text: string): boolean {
  const bit = Number.EPSILON / 4
  const count = Number(text) / bit
  return Math.abs(count - Math.round(count)) <= Math.min(0.1, lastDigitUnit(text) / bit + RELATIVE_TOLERANCE)
}

function lastDigitUnit(number: string): number {
  const [digits = '', exponent = '0'] = number.split(/e/i)
  return 10 ** (Number(exponent) - (digits.split('.')[1]?.length ?? 0))
}

/** Whether the task has a 32-bit remainder where the native run has a larger integer. */
export function isOverflow({ task = '', native = '' }: Difference): boolean {
  const integers = (line: string): bigint[] => (line.match(/-?\d{1,40}/g) ?? []).map(BigInt)
  const theirs = integers(native)
  return integers(task).some((value, i) => {
    const gap = (theirs[i] ?? value) - value
    return gap !== 0n && gap % 2n ** 32n === 0n
  })
}

/** Whether the native line has a number that exceeds 32 bits where the task's has another. */
export function mayBeOverflow({ task = '', native = '' }: Difference): boolean {
  const ours = task.split(NUMBER)
  return native
    .split(NUMBER)
    .some((text, i) => i % 2 === 1 && text !== ours[i] && Math.abs(Number(text)) >= 2 ** 31)
}

/** Whether two lines of an output have the same words, so that only their numbers differ. */
export function haveDifferentNumbers({ place, task, native }: Difference): boolean {
  if (task === undefined || native === undefined || place === 'exit code') return false
  const words = (line: string): string =>
    line
      .split(NUMBER)
      .filter((_, i) => i % 2 === 0)
      .join('\0')
      .replaceAll(' ', '')
  return words(task) === words(native) && !/^\(\d+ bytes of binary data\)$/.test(task)
}
