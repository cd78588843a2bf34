/** Reads the calls and the answers of a function's task, as `_guest/wire.py` defined them when version 2 was defined. */
import { MIB } from '@askee/core/units'
import { asBuffer } from '../../bytes.ts'
import { ANSWER_FILE, FUNCTION_SCRIPT, findScriptArgs } from '../python.ts'
import type { Described } from '../summary.ts'
import { check, type Data, fieldsOf, unlessMalformed } from './data.ts'
import { readMessage } from './message.ts'
import type { LargeValues } from './objects.ts'
import { readPickles } from './pickle.ts'

/** The size limit of a task's calls, of its large values together, and of its answers. */
export const MAX_READ_BYTES = 64 * MIB
export const LARGE_VALUE_FILE = /^\.askee-[\da-f]{64}$/
const MAX_CALLS = 1_000_000
const RUN = /^(?:x(\d{1,9})|(\d{1,9})(?:-(\d{1,9}))?)$/

export interface Call {
  readonly callable: Data
  readonly args: Data[]
  /** The keys and the values. */
  readonly kwargs: Data[]
}

export interface Batch {
  readonly calls: readonly Call[]
  /** The top-level names of the researcher's own modules. */
  readonly ownModules: readonly string[]
  readonly largeValues: LargeValues
  /** The size of everything that was read. */
  readonly bytes: number
}

/** An encoded value, or the summary of an exception. */
export type Outcome = Buffer | string

/** Why a file has no plain form. */
export type Gap = 'not in the record' | 'too large' | 'unreadable'

export function isFunctionTask(input: Described, output: Described | undefined): boolean {
  const args = input.layout?.command?.args
  if (args !== undefined) return findScriptArgs(args)?.[0] === FUNCTION_SCRIPT
  return output?.layout?.files.some(({ name }) => name === ANSWER_FILE) === true
}

/** Reads nothing of content with a left-out file, because the result must not depend on what a reader supplies. */
export async function readFile(
  data: Described | undefined,
  name: string,
  maxBytes = MAX_READ_BYTES,
): Promise<Buffer | Gap> {
  const hasLeftOut = data?.content.stored?.files.some(({ path, bytes }) => path === undefined && bytes > 0)
  if (data?.layout === undefined || data.readStart === undefined || hasLeftOut) return 'not in the record'
  const index = data.layout.files.findIndex((file) => file.name === name)
  const size = data.layout.files[index]?.size
  if (size === undefined) return 'unreadable'
  return size > maxBytes ? 'too large' : asBuffer(await data.readStart(index, size))
}

export async function readBatch(input: Described): Promise<Batch | Gap> {
  const pickled = await readFile(input, 'stdin')
  if (typeof pickled === 'string') return pickled
  const body = unlessMalformed(() => parseEnvelope(pickled))
  if (body === undefined) return 'unreadable'
  const largeValues = new Map<string, Buffer>()
  let bytes = 0
  for (const [index, { name, size }] of (input.layout?.files ?? []).entries()) {
    if (!LARGE_VALUE_FILE.test(name) || bytes + size > MAX_READ_BYTES) continue
    largeValues.set(name, asBuffer((await input.readStart?.(index, size)) as Uint8Array))
    bytes += size
  }
  return { ...body, largeValues, bytes: bytes + pickled.byteLength }
}

function parseEnvelope(pickled: Buffer): Omit<Batch, 'largeValues' | 'bytes'> {
  const body = fieldsOf(readPickles(pickled)[0], 'tuple')?.at(-1)
  check(Buffer.isBuffer(body))
  const pickles = readPickles(body)
  const listed = fieldsOf(fieldsOf(pickles[0], 'tuple')?.[1], 'list') ?? []
  check(listed.length > 0 && listed.length <= MAX_CALLS)
  const calls = listed.map((call) => {
    const [callable = null, positional, named] = fieldsOf(call, 'tuple') ?? []
    const [args, kwargs] = [fieldsOf(positional, 'tuple'), fieldsOf(named, 'dict')]
    check(args !== undefined && kwargs !== undefined)
    return { callable, args, kwargs }
  })
  const modules = fieldsOf(fieldsOf(pickles.at(-1), 'list')?.[0], 'list') ?? []
  return {
    calls,
    ownModules: modules.filter((one) => typeof one === 'string'),
  }
}

/**
 * Returns the outcome of each call, or the summary of an exception that ended the whole batch.
 * @throws MalformedData
 */
export function parseAnswers(message: Buffer): Outcome[] | string {
  const root = readMessage(message)
  const answers = fieldsOf(root, 'list')
  if (answers === undefined) return summaryOf(root)
  check(answers.length > 0 && answers.length <= MAX_CALLS)
  return answers.map((answer) => {
    const [outcome] = fieldsOf(answer, 'tuple') ?? []
    return Buffer.isBuffer(outcome) ? outcome : summaryOf(outcome)
  })
}

function summaryOf(exception: Data | undefined): string {
  const fields = fieldsOf(exception, 'dict') ?? []
  const at = fields.findIndex((key, i) => i % 2 === 0 && key === 'summary')
  const summary = fields[at + 1]
  check(at >= 0 && typeof summary === 'string')
  return summary
}

/**
 * Reads a task's name, as `_client/positions.py` writes it: `4` for the items from position 4 on, or runs such as `0-2,x3,9`.
 * @returns the position of each call in the job, or null for an unused one. Undefined for any other name
 */
export function parsePositions(name: string, count: number): (number | null)[] | undefined {
  if (/^\d{1,9}$/.test(name)) return Array.from({ length: count }, (_, i) => Number(name) + i)
  const positions: (number | null)[] = []
  for (const run of name.split(',')) {
    const [whole, unused, first, last = first] = RUN.exec(run) ?? []
    const distance = Number(last) - Number(first)
    const length = unused === undefined ? Math.abs(distance) + 1 : Number(unused)
    if (whole === undefined || positions.length + length > MAX_CALLS) return undefined
    for (let i = 0; i < length; i++)
      positions.push(unused === undefined ? Number(first) + i * Math.sign(distance) : null)
  }
  return positions
}
