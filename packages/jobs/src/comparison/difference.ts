/** Compares a task's output with that of native runs. */
import { digestOf } from '@askee/core'
import type { ProgramOutput } from '@askee/wasi'

const NUMBER = /([-+]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[-+]?\d+)?)/i
/** The D of Fortran's `0.15D+03`, for which f2c prints an E. */
const FORTRAN_EXPONENT = /D(?=[-+]\d\d)(?<=\.\d+D)/g
const INTEGER = /^[-+]?\d+$/
/** Wide enough for rounding in single precision. */
const RELATIVE_TOLERANCE = 1e-6
/** Cancellation leaves noise of this size where the exact result is 0. A smaller number, such as a p-value, is a result. */
const MAX_NOISE = 1e-13
const MIN_NOISE = 1e-18
/** A number with this many significant digits may also differ by one in the last of them. */
const MIN_ROUNDED_DIGITS = 4
/** Matches a report of the program's own speed. A bare "time" is often a result, and does not match. */
const TIMING = /\b(?:(?:cpu|wall|clock|real|run|running|execution|user)[ _-]?time|elapsed|took \d)|\/sec\b/i
/** Matches the date of a task's simulated clock. */
const TASK_DATE = /\b2000[-/]01[-/]01|\bJan\w* +0?1\b.{1,16}\b2000\b|\b0?1[ -]Jan\w*[ -]2000\b/
/** If more lines than this vary between native runs, the others may agree only by chance. */
const MAX_VARYING_LINES = 3

export interface Difference {
  /** Such as "standard output, line 3". */
  readonly place: string
  /** Undefined if the line or file is missing. */
  readonly task: string | undefined
  readonly native: string | undefined
}

export type Verdict =
  | { readonly type: 'same' }
  | ({ readonly type: 'different' } & Difference)
  | { readonly type: 'unknown'; readonly reason: string }

/** The lines of a text, or the digest of binary content. */
type Content = readonly string[] | string

/** Compares the exit code, standard output and files. What varies between the native runs is left out. */
export function compareOutputs(task: ProgramOutput, natives: readonly ProgramOutput[]): Verdict {
  const [ours, theirs] = [partsOf(task), natives.map(partsOf)]
  const names = new Set(theirs.flatMap((parts) => [...parts.keys()]))
  const hasStableNames = theirs.every(({ size }) => size === names.size)
  const verdicts = [...new Set([...names, ...(hasStableNames ? ours.keys() : [])])].map((name) =>
    comparePart(
      name,
      ours.get(name),
      theirs.map((parts) => parts.get(name)),
    ),
  )
  const first = (wanted: Verdict['type']): Verdict | undefined => verdicts.find(({ type }) => type === wanted)
  return first('different') ?? first('unknown') ?? { type: 'same' }
}

function partsOf({ exitCode, stdout, files }: ProgramOutput): Map<string, Content> {
  return new Map([
    ['exit code', [String(exitCode)]],
    ['standard output', contentOf(stdout)],
    ...files.map(({ path, bytes }) => [`file ${path}`, contentOf(bytes)] as const),
  ])
}

function contentOf(bytes: Uint8Array): Content {
  if (bytes.includes(0)) return digestOf(bytes)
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
  const varies: Verdict = { type: 'unknown', reason: `the native ${name} varies from run to run` }
  if (natives.some((one) => one?.length !== native?.length)) return varies
  if (typeof task === 'string' && typeof native === 'string')
    return task === native
      ? { type: 'same' }
      : { type: 'unknown', reason: `the ${name} has other bytes, but is binary, so that may be rounding` }
  if (typeof task !== 'object' || typeof native !== 'object') {
    const [ours, theirs] = [task, native].map((one) =>
      typeof one === 'string' ? '(binary data)' : one && (one[0] ?? ''),
    )
    return { type: 'different', place: name, task: ours, native: theirs }
  }
  const isClock = (line: string, i: number): boolean =>
    (TIMING.test(line) && TIMING.test(task[i] ?? '')) ||
    (TASK_DATE.test(task[i] ?? '') && !TASK_DATE.test(line))
  const lines = [...native.entries()].filter(([i, line]) => !isClock(line, i))
  const stable = lines.filter(([i, line]) => natives.every((one) => areLinesEqual(line, one?.[i])))
  if (task.length > 0 && lines.length - stable.length > MAX_VARYING_LINES) return varies
  const end = task.length === native.length ? undefined : Math.min(task.length, native.length)
  const at = stable.find(([i, line]) => !areLinesEqual(line, task[i]))?.[0] ?? end
  if (at !== undefined) {
    const place = Math.max(task.length, native.length) > 1 ? `${name}, line ${at + 1}` : name
    const [ours, theirs] = [task[at], native[at]].map(
      (line) => line && Buffer.from(line, 'latin1').toString(),
    )
    return { type: 'different', place, task: ours, native: theirs }
  }
  if (lines.length === 0 && native.some((line, i) => !areLinesEqual(line, task[i])))
    return { type: 'unknown', reason: `every line of the ${name} reports a time` }
  const doubtful = stable.find(([i, line]) => !areLinesEqual(line, task[i], areSurelyNoise))?.[0]
  if (doubtful !== undefined)
    return {
      type: 'unknown',
      reason: `line ${doubtful + 1} of the ${name} differs in a number below ${MAX_NOISE}, which may be rounding noise`,
    }
  return stable.length < lines.length ? varies : { type: 'same' }
}

/** Whether two lines differ only in spacing and in the rounding of their numbers. */
export function areLinesEqual(a: string, b: string | undefined, areNoise = mayBeNoise): boolean {
  if (a === b || b === undefined) return a === b
  const split = (line: string): string[] => line.replace(FORTRAN_EXPONENT, 'E').split(NUMBER)
  const [left, right] = [split(a), split(b)]
  const plain = (text = ''): string => text.replace(/[ \t]+/g, ' ').replace(/^ | $|-(?=nan)/gi, '')
  return (
    left.length === right.length &&
    left.every((part, i) =>
      i % 2 === 0
        ? plain(part) === plain(right[i])
        : areNumbersEqual(part, right[i] ?? '') || areNoise(part, right[i] ?? ''),
    )
  )
}

function areNumbersEqual(a: string, b: string): boolean {
  const [x, y] = [Number(a), Number(b)]
  if (a === b || (x === 0 && y === 0)) return true
  if ((INTEGER.test(a) && INTEGER.test(b)) || !Number.isFinite(x - y)) return false
  const size = Math.max(Math.abs(x), Math.abs(y))
  const unit = Math.min(lastDigitUnit(a), lastDigitUnit(b))
  const printed = size >= unit * 10 ** (MIN_ROUNDED_DIGITS - 1) ? 1.5 * unit : 0
  return Math.abs(x - y) <= Math.max(RELATIVE_TOLERANCE * size, printed)
}

function mayBeNoise(a: string, b: string): boolean {
  return [a, b]
    .map((text) => Math.abs(Number(text)))
    .every((size) => size === 0 || (size > MIN_NOISE && size < MAX_NOISE))
}

/** Whether the numbers lie closely around 0, or are both multiples of the last bit of a double near 1. */
function areSurelyNoise(a: string, b: string): boolean {
  const [x, y] = [Number(a), Number(b)]
  const bit = Number.EPSILON / 4
  const isMultiple = (text: string): boolean => {
    const count = Number(text) / bit
    return (
      Math.abs(count - Math.round(count)) <= Math.min(0.1, lastDigitUnit(text) / bit + RELATIVE_TOLERANCE)
    )
  }
  return mayBeNoise(a, b) && ((x * y <= 0 && Math.abs(x - y) < MAX_NOISE / 100) || [a, b].every(isMultiple))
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
