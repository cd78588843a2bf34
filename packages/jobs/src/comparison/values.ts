/** Judges the result of a Python function against native runs. `_client/comparison/difference.py` writes the request. */
import { join } from 'node:path'
import { MIB } from '@askee/core/units'
import { z } from 'zod'
import { usageError } from '../errors.ts'
import { readFileArgument, tryStat } from '../inputs/files.ts'
import {
  type Agreement,
  areClose,
  type Complex,
  EXTERNAL_SIGNALS,
  judgeFloats,
  magnitude,
  TOLERANCES,
  WITHOUT_FMA,
  worstOf,
} from './rules.ts'

const MAX_BYTES = { 'request.json': 256 * MIB, doubles: 2000 * MIB }
const DECIMAL = /(-?(?<!\d)\d+(?:\.\d+(?:e[-+]?\d+)?|e[-+]\d+))/i

/** A text, the index at which floats start in the file `doubles`, or else whether the value equals the native one. */
const valueSchema = z.union([z.int().nonnegative(), z.boolean(), z.string()])
/** A part of the result in which the task is not identical to the native run. */
const partSchema = z.object({
  /** Of the task, the native run and its repetition. */
  values: z.tuple([valueSchema, valueSchema, valueSchema]),
  width: z.literal([2, 4, 8]).default(8),
  isComplex: z.boolean().default(false),
  /** Present for an array. */
  length: z.int().nonnegative().optional(),
})
/** How a call ended. A crash is a `failure` or the name of a signal. */
const endingSchema = z.string().regex(/^(?:value|nothing|failure|SIG\w{1,16})$/)
const requestSchema = z.object({
  endings: z.tuple([endingSchema, endingSchema, endingSchema.optional()]),
  parts: z.array(partSchema),
})
type Part = z.infer<typeof partSchema>

interface Finding {
  readonly type: Agreement
  /** Absent if the finding concerns the whole result. */
  readonly part?: number
  readonly element?: number
  /** Whether both numbers are small enough to be a residual that should be 0. */
  readonly isTiny?: boolean
}

type ValueVerdict =
  /** If a native run with the environment `withoutFma` agrees with the task, FMA is the cause. */
  | (Finding & { readonly withoutFma?: typeof WITHOUT_FMA })
  /** Asks for a native run with other seeds, which shows the parts that are random or are timings. */
  | { readonly type: 'repeat' }
  | {
      readonly type: 'unknown'
      readonly reason: 'too-large' | 'killed' | 'both-failed' | 'nothing' | 'varies'
    }

/** @throws AskeeError `cli/usage` if the folder has no valid request */
export async function compareValues(folder: string): Promise<ValueVerdict> {
  if (Object.entries(MAX_BYTES).some(([name, limit]) => (tryStat(join(folder, name))?.size ?? 0) > limit))
    return { type: 'unknown', reason: 'too-large' }
  const { endings, parts } = parseRequest(await readFileArgument(join(folder, 'request.json')))
  const { buffer, byteOffset, length } = await readFileArgument(join(folder, 'doubles'))
  const doubles = new Float64Array(buffer, byteOffset, Math.floor(length / 8))
  const [taskFailed, nativeFailed, againFailed] = endings.map((one) => one !== 'value' && one !== 'nothing')
  if (endings.some((one = '') => EXTERNAL_SIGNALS.includes(one))) return { type: 'unknown', reason: 'killed' }
  if (taskFailed && nativeFailed) return { type: 'unknown', reason: 'both-failed' }
  if (endings.every((one) => one === 'nothing')) return { type: 'unknown', reason: 'nothing' }
  const found: Finding = taskFailed === nativeFailed ? findClearest(parts, doubles) : { type: 'different' }
  if (endings[2] === undefined) return found.type === 'different' ? { type: 'repeat' } : found
  if (found.type !== 'different' || againFailed !== nativeFailed) return { type: 'unknown', reason: 'varies' }
  return { ...found, withoutFma: WITHOUT_FMA }
}

function parseRequest(bytes: Uint8Array): z.infer<typeof requestSchema> {
  try {
    return requestSchema.parse(JSON.parse(new TextDecoder().decode(bytes)))
  } catch {
    throw usageError('the request is not valid: install the same version of Askee and its Python package')
  }
}

function findClearest(parts: readonly Part[], doubles: Float64Array): Finding {
  let doubtful: Finding | undefined
  for (const [part, one] of parts.entries()) {
    const read = (start: unknown, element = 0): Complex => {
      const at = Number(start) + element * (one.isComplex ? 2 : 1)
      const real = doubles[at]
      const imaginary = one.isComplex ? doubles[at + 1] : 0
      if (real === undefined || imaginary === undefined) throw usageError(`part ${part} lacks numbers`)
      return [real, imaginary]
    }
    const found = one.length === undefined ? judgeScalar(one, read) : judgeArray(one, read)
    if (found.type === 'doubtful') doubtful ??= { ...found, part }
    if (found.type !== 'different') continue
    const isTiny = (start: unknown): boolean =>
      typeof start === 'number' && magnitude(read(start, found.element)) < TOLERANCES[8].noise
    return { ...found, part, isTiny: one.values.slice(0, 2).every(isTiny) }
  }
  return doubtful ?? { type: 'same' }
}

type ReadFloat = (start: unknown, element?: number) => Complex

function judgeScalar({ values: [task, native, again], width }: Part, read: ReadFloat): Finding {
  const judge = (value: unknown): Agreement => {
    if (typeof value === 'number') return judgeFloats(read(value), read(native), width)
    if (typeof value !== 'string') return value ? 'same' : 'different'
    const [ours, theirs] = [value.split(DECIMAL), String(native).split(DECIMAL)]
    if (ours.length !== theirs.length || ours.some((text, i) => i % 2 === 0 && text !== theirs[i]))
      return 'different'
    return worstOf(ours.map((text, i) => judgeFloats([Number(text), 0], [Number(theirs[i]), 0])))
  }
  return { type: judge(again) === 'same' ? judge(task) : 'same' }
}

/** The noise of an array grows with its largest element. */
function judgeArray({ values: [task, native, again], width, length = 0 }: Part, read: ReadFloat): Finding {
  const { relative, noise } = TOLERANCES[width]
  let scale = 1
  for (let element = 0; element < length; element++) {
    const size = magnitude(read(native, element))
    if (Number.isFinite(size)) scale = Math.max(scale, size)
  }
  const first: Partial<Record<Agreement, number>> = {}
  let lead = 0
  for (let element = 0; element < length; element++) {
    const a = read(task, element)
    const b = read(native, element)
    if (areClose(a, b, relative) || !areClose(read(again, element), b, relative)) continue
    if (!areClose(a, b, 0, noise * scale)) return { type: 'different', element }
    const [plain, scaled] = [judgeFloats(a, b, width), judgeFloats(a, b, width, scale)]
    const milder = worstOf([plain, scaled]) === plain ? scaled : plain
    first[milder] ??= element
    lead += milder === 'different' ? 1 : -1
  }
  const element = first.different ?? first.doubtful
  // Among much noise, a few elements are far smaller than the rest by chance. So half of them must differ.
  return element === undefined ? { type: 'same' } : { type: lead < 0 ? 'doubtful' : 'different', element }
}
