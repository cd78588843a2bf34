/** Encodes the plain values of a withheld batch as the output of a task, so that they are read like all others. */
import { orUndefined } from '@askee/core'
import { parsePositions } from '../format/plain/batch.ts'
import type { PlainCall } from '../format/plain/calls.ts'
import { ANSWER_FILE } from '../format/python.ts'

/** The kinds of record in a WASI program's output. */
const [EXIT, FILE] = [0, 3]
const ABSENT = 'the record does not have its value'

/** Keeps a number as it was written, because JavaScript would round a large integer, and turn 1.0 into 1. */
class NumberText {
  readonly text: string

  constructor(text: string) {
    this.text = text
  }
}

/** Returns an output with one answer for each call that the task's name stands for, in the format of `_guest/wire.py`. */
export function encodeExcerpt(taskName: string, calls: readonly PlainCall[]): Buffer {
  const lines = new Map(calls.map(({ position, json }) => [position, json]))
  const buffers: Buffer[] = []
  const answers = (parsePositions(taskName, calls.length) ?? []).map((position) => {
    const outcome = orUndefined(() => readOutcome(lines.get(position ?? -1) ?? '')) ?? ABSENT
    if (typeof outcome !== 'string') buffers.push(outcome)
    const node = typeof outcome === 'string' ? toExceptionNode(outcome) : `["bytes",${outcome.byteLength}]`
    return `["tuple",${node},"","",["list"],["list"],0,${position ?? 0}]`
  })
  const name = Buffer.from(ANSWER_FILE)
  const file = Buffer.concat([toUint32(name.byteLength), name, toMessage(toNode('list', answers), buffers)])
  return Buffer.concat([
    Buffer.of(FILE),
    toUint32(file.byteLength),
    file,
    Buffer.of(EXIT),
    toUint32(4),
    toUint32(0),
  ])
}

/** Returns an encoded value, or the summary of an exception. */
function readOutcome(json: string): Buffer | string {
  const { value, error } = JSON.parse(json, (_, parsed: unknown, context?: { source?: string }) =>
    typeof parsed === 'number' ? new NumberText(context?.source ?? String(parsed)) : parsed,
  ) as { value?: unknown; error?: unknown }
  if (typeof error === 'string') return error
  return value === undefined || Object.hasOwn(value ?? {}, '$omitted') ? ABSENT : toMessage(encode(value), [])
}

function encode(value: unknown): string {
  if (value instanceof NumberText) return value.text
  if (typeof value !== 'object' || value === null) return JSON.stringify(value)
  if (Array.isArray(value)) return toNode('list', value.map(encode))
  const { $float } = value as { $float?: unknown }
  if ($float === 'NaN' || $float === 'Infinity' || $float === '-Infinity') return $float
  return toNode('dict', Object.entries(value).flat().map(encode))
}

function toExceptionNode(summary: string): string {
  const fields = ['summary', summary, 'traceback', `${summary}\n`, 'attributes', {}].map(encode)
  return toNode('dict', [encode('bases'), toNode('tuple', []), ...fields])
}

function toNode(tag: string, fields: readonly string[]): string {
  return `[${[`"${tag}"`, ...fields].join(',')}]`
}

/** A message of `_guest/codec.py`. */
function toMessage(json: string, buffers: readonly Buffer[]): Buffer {
  const text = Buffer.from(json)
  return Buffer.concat([toUint32(text.byteLength), toUint32(0), text, ...buffers])
}

function toUint32(value: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeUInt32LE(value)
  return bytes
}
