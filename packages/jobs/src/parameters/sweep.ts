import { escapeTerminalText } from '@askee/core/text'
import { usageError } from '../errors.ts'
import { type Emit, note, warning } from '../events.ts'

/** Maximum number of tasks that `--params` and `--sweep` may generate together. */
export const MAX_JOBS = 1_000_000
const NUMBER = String.raw`(-?\d{1,18}(?:\.\d{1,18})?)`
const RANGE = new RegExp(String.raw`^${NUMBER}\.\.${NUMBER}(?:\.\.${NUMBER})?$`)
/** Matches a range or list in the braces of a shell. */
const BRACED = /^\{([^{}":]*(?:\.\.|,)[^{}":]*)\}$/
/** Match the ranges and lists of other languages: 1-100, 0:0.1:1, 1 2 3, a..z, s{1..9}, range(9), [1,2]. */
const FOREIGN_RANGE =
  /^-?[\d.]+(?:(?:-|–|…| to )[1-9][\d.]*(?::\d+)?|-0\.\d+|(?:[:;\s]+-?[\d.]+)+)$|^0\d*-\d+$/
const FOREIGN_LIST =
  /^\w+\.\.\w+$|\{\w+\.\.[\w.]+\}|^(?:np\.)?(?:a?range|linspace|seq|c)?[[(]-?\d[-\d.,:\s]*[\])]$/

/** One parameter and the values that it takes. */
export interface ParameterSweep {
  readonly name: string
  readonly values: readonly string[]
  /** The values that come from ranges of fractions. The step decides how many decimals they have. */
  readonly fractions?: readonly string[]
}

/**
 * Parses one `--sweep NAME=VALUES`: a list of values and ranges such as `1..1000` or `0..1..0.25`.
 * @throws AskeeError `cli/usage`
 */
export function parseSweep(text: string, earlier: readonly ParameterSweep[] = []): ParameterSweep[] {
  const [, name, list] = /^(\p{L}[\p{L}\p{N}_-]*)=(.+)$/su.exec(text) ?? []
  if (name === undefined || list === undefined)
    throw usageError('Expected NAME=VALUES, such as seed=1..1000 or rate=0.1,0.2.')
  if (earlier.some((sweep) => sweep.name === name))
    throw usageError(`${name} is swept twice. Give all its values at once: ${name}=1..5,10.`)
  const items = list
    .replace(BRACED, '$1')
    .split(',')
    .map((item) => item.trim())
  const fractions = items.filter((item) => RANGE.test(item) && /\d\.\d/.test(item)).flatMap(valuesOf)
  return [...earlier, { name, values: items.flatMap(valuesOf), ...(fractions.length > 0 && { fractions }) }]
}

/**
 * Checks for a range in another notation, which would be a single value.
 * @param words the program's arguments
 * @throws AskeeError `cli/usage`
 */
export function checkSweep({ name, values }: ParameterSweep, words: readonly string[], emit: Emit): void {
  const describe = (problem: string): string =>
    `--sweep ${name}: ${escapeTerminalText(problem)}. Write a range as ${name}=1..100 and a list as ${name}=1,2,3, or add --literal`
  const list = values.join()
  if (FOREIGN_RANGE.test(list) || FOREIGN_LIST.test(list))
    throw usageError(describe(`${list} would be passed as text`))
  const stray = words.find((word) => word.startsWith(`${name}=`) && !word.includes('{'))
  if (stray !== undefined && values.length === 1)
    throw usageError(
      describe(`${stray} became an argument of the program, probably because the shell expanded braces`),
    )
  const range = values.find((value) => FOREIGN_RANGE.test(value))
  if (range !== undefined) emit(warning('sweep-values', describe(`${range} is one value`)))
}

/**
 * Returns a sweep's values, with each fraction of a range spelled as in an earlier run. A finer step would otherwise turn 0.5
 * into 0.50, which is another task.
 * @param labels the labels of the earlier tasks, such as `seed=1,rate=0.5`
 */
export function reuseSpellings(
  { name, values, fractions }: ParameterSweep,
  labels: readonly string[],
  emit: Emit,
): readonly string[] {
  const trimmed = (text: string): string => (text.includes('.') ? text.replace(/\.?0*$/, '') : text)
  const pattern = new RegExp(`(?:^|,)${name}=${NUMBER}(?:,|$)`)
  const used = new Set(labels.flatMap((label) => pattern.exec(label)?.[1] ?? []))
  const listed = new Set(values)
  const spellings = new Map(
    [...used].filter((text) => !listed.has(text)).map((text) => [trimmed(text), text]),
  )
  const fresh = new Set(fractions?.filter((text) => !used.has(text)))
  const reused = values.map((text) => (fresh.has(text) && spellings.get(trimmed(text))) || text)
  const i = values.findIndex((text, k) => text !== reused[k])
  if (i >= 0)
    emit(
      note(
        'sweep-values',
        `--sweep ${name}: values keep the form of the earlier run, such as ${reused[i]} for ${values[i]}`,
      ),
    )
  return reused
}

/** Expands a range with decimal arithmetic, so that `0..1..0.1` includes exactly 0.3 and 1.0. Leading zeros are kept. */
function valuesOf(item: string): string[] {
  if (item === '') throw usageError('One of the values is empty.')
  const [, first, last, by] = RANGE.exec(item) ?? []
  if (first === undefined || last === undefined) {
    if (!/^-?\.?\d[^/\\]*\.\./.test(item)) return [item]
    throw usageError(`Expected a range such as 1..1000 or 0..1..0.25, received ${item}.`)
  }
  const decimals = Math.max(...[first, last, by].map((number) => number?.split('.')[1]?.length ?? 0))
  if (decimals > 0 && by === undefined)
    throw usageError(`A range of fractions needs a step, such as ${item}..0.1.`)
  const scaled = (number: string): bigint => {
    const [whole, fraction = ''] = number.split('.')
    return BigInt(whole + fraction.padEnd(decimals, '0'))
  }
  const [from, to, size] = [scaled(first), scaled(last), scaled((by ?? '1').replace('-', ''))]
  if (size === 0n) throw usageError('The step of a range cannot be 0.')
  const step = from <= to ? size : -size
  const length = Number((to - from) / step) + 1
  if (length > MAX_JOBS)
    throw usageError(`${item} has ${length} values; one run has at most ${MAX_JOBS} tasks.`)
  const padded = [first, last].map((number) => /^-?(0\d+)/.exec(number)?.[1]?.length ?? 1)
  const width = Math.max(...padded) + decimals
  return Array.from({ length }, (_, i) => {
    const value = from + BigInt(i) * step
    const digits = String(value < 0n ? -value : value).padStart(width, '0')
    const text = decimals === 0 ? digits : `${digits.slice(0, -decimals)}.${digits.slice(-decimals)}`
    return value < 0n ? `-${text}` : text
  })
}
