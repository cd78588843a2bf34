import { usageError } from '../errors.ts'

/** Maximum number of tasks that `--params` and `--sweep` may generate together. */
export const MAX_JOBS = 1_000_000
const NUMBER = String.raw`(-?\d{1,18}(?:\.\d{1,18})?)`
const RANGE = new RegExp(String.raw`^${NUMBER}\.\.${NUMBER}(?:\.\.${NUMBER})?$`)

/** One parameter and the values that it takes. */
export interface ParameterSweep {
  readonly name: string
  readonly values: readonly string[]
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
  return [...earlier, { name, values: list.split(',').flatMap((item) => valuesOf(item.trim())) }]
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
