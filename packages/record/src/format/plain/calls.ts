/** Derives the lines of `values.jsonl` from the input and the output of a function's task. */
import { orUndefined } from '@askee/core'
import { GIB, KIB } from '@askee/core/units'
import { ANSWER_FILE, CALL_RAISED } from '../python.ts'
import type { RecordedResult } from '../schema.ts'
import type { Described } from '../summary.ts'
import {
  type Call,
  type Gap,
  isFunctionTask,
  type Outcome,
  parseAnswers,
  parsePositions,
  readBatch,
  readFile,
} from './batch.ts'
import { unlessMalformed } from './data.ts'
import { formatOmitted, formatText, JsonFormatter } from './json.ts'
import { readMessage } from './message.ts'

const MAX_ERROR_LENGTH = 2000
export const NO_RESULT = '"error":"the task has no result"'
const UNVERIFIED = ',"unverified":true}'

export interface PlainCall {
  /** The item's position in the job. */
  readonly position: number
  /** A line of `values.jsonl`, without its end. */
  readonly json: string
}

interface Task {
  readonly name: string
  readonly result?: Pick<RecordedResult, 'trap'> | undefined
}

/** The outcome of each call, or the field that all calls get. */
type Answers = { readonly outcomes: readonly Outcome[]; readonly bytes: number } | string

/** Returns a line for each call that the job uses, in the batch's order. A program's task has none. It runs none of the task's code. */
export async function readPlainCalls(
  task: Task,
  input: Described,
  output: Described | undefined,
): Promise<Iterable<PlainCall>> {
  if (!isFunctionTask(input, output)) return []
  let batch = await readBatch(input)
  let answers = await readAnswers(task, output)
  const callCount = typeof batch === 'string' ? undefined : batch.calls.length
  const answerCount = typeof answers === 'string' ? undefined : answers.outcomes.length
  const positions = parsePositions(task.name, callCount ?? answerCount ?? 1) ?? []
  if (callCount !== undefined && callCount !== positions.length) batch = 'unreadable'
  if (answerCount !== undefined && answerCount !== positions.length) answers = valueGap('unreadable')
  const budgetOf = (read: { bytes: number } | string): number =>
    typeof read === 'string' ? 0 : Math.min(GIB, 64 * KIB * positions.length + 32 * read.bytes)
  const items = new JsonFormatter(budgetOf(batch), typeof batch === 'string' ? undefined : batch.largeValues)
  const values = new JsonFormatter(budgetOf(answers))
  return (function* () {
    for (const [offset, position] of positions.entries()) {
      if (position === null) continue
      const item =
        typeof batch === 'string'
          ? `"item":${formatOmitted(batch)}`
          : formatCall(batch.calls[offset] as Call, items)
      const value =
        typeof answers === 'string' ? answers : formatOutcome(answers.outcomes[offset] as Outcome, values)
      yield { position, json: `{"position":${position},${item},${value}}` }
    }
  })()
}

const valueGap = (gap: Gap): string => `"value":${formatOmitted(gap)}`
const formatError = (summary: string): string => `"error":${formatText(summary.slice(0, MAX_ERROR_LENGTH))}`

async function readAnswers({ result }: Task, output: Described | undefined): Promise<Answers> {
  if (result === undefined) return NO_RESULT
  const exitCode = output?.layout?.exitCode ?? 0
  if (result.trap !== null) return formatError(`the task failed: ${result.trap}`)
  if (exitCode !== 0 && exitCode !== CALL_RAISED) return formatError(`the task failed: exit code ${exitCode}`)
  const message = await readFile(output, ANSWER_FILE)
  if (typeof message === 'string') return valueGap(message)
  const outcomes = unlessMalformed(() => parseAnswers(message))
  if (outcomes === undefined) return valueGap('unreadable')
  return typeof outcomes === 'string' ? formatError(outcomes) : { outcomes, bytes: message.byteLength }
}

function formatCall({ args, kwargs }: Call, formatter: JsonFormatter): string {
  if (args.length === 1 && kwargs.length === 0) return `"item":${formatter.format(args[0] ?? null)}`
  const positional = `"args":${formatter.format({ tag: 'list', fields: args })}`
  return kwargs.length === 0
    ? positional
    : `${positional},"kwargs":${formatter.format({ tag: 'dict', fields: kwargs })}`
}

function formatOutcome(outcome: Outcome, formatter: JsonFormatter): string {
  if (typeof outcome === 'string') return formatError(outcome)
  const value = unlessMalformed(() => readMessage(outcome))
  return value === undefined ? valueGap('unreadable') : `"value":${formatter.format(value)}`
}

/** The line of an excerpt for a call. The mark comes last, so that no other field can override it. */
export function markUnverified(json: string): string {
  return json.slice(0, -1) + UNVERIFIED
}

export function positionOf(line: string): number | undefined {
  const digits = /^\{"position":(\d{1,10}),/.exec(line)?.[1]
  return digits === undefined ? undefined : Number(digits)
}

/** Returns those lines of an excerpt that are JSON and marked as unverified. */
export async function readExcerpt(excerpt: Described): Promise<PlainCall[]> {
  const bytes = await readFile(excerpt, 'stdout')
  if (typeof bytes === 'string') return []
  return bytes
    .toString()
    .split(/[\n\r]/)
    .flatMap((json) => {
      const position = positionOf(json)
      const isValid =
        position !== undefined && json.endsWith(UNVERIFIED) && orUndefined(() => JSON.parse(json))
      return isValid ? { position, json } : []
    })
}
