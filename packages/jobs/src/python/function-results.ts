/** Writes the results of a Python function to an output folder: files for each item instead of each task, and their table. */
import { buffer } from 'node:stream/consumers'
import type { ControlClient } from '@askee/client'
import { errorCode, errorText, orUndefined, utf8 } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import type { ProgramFile } from '@askee/wasi'
import { z } from 'zod'
import { collectCampaignResults } from '../campaign/collect.ts'
import type { Emit } from '../events.ts'
import { discardResult } from '../results/doubt.ts'
import { assertNameIsFree, confirmFetched, type JobPart } from '../results/fetch.ts'
import { decodeOutcome, describeFailure, type TaskOutcome, writeOutcome } from '../results/outputs.ts'
import { RunRecord } from '../results/record.ts'
import { writeTable } from '../results/table.ts'
import {
  describeWritten,
  detectFileChange,
  detectResultChange,
  isResultLost,
  warnAboutChanges,
} from '../results/verify.ts'
import { decodePythonValue, formatPythonValue } from './values.ts'

/** These match `_guest/main.py` and `_guest/files.py` of the Python package. */
const [ANSWER_FILE, CALL_FILE, CALL_RAISED] = ['.askee-answer', /^\.askee-calls\/(\d+)\/(.+)$/s, 70]
/** Keeps the encoded value if its JSON is incomplete, because the folder may become the only copy. */
const VALUE_FILE = '.askee-value'
/** A longer value is only in its file. */
const MAX_CELL_LENGTH = 1000
/** The names of `_client/positions.py`. */
const POSITIONS = /^(?:x\d{1,7}|\d{1,8}(?:-\d{1,8})?)(?:,(?:x\d{1,7}|\d{1,8}(?:-\d{1,8})?))*$/

const exceptionSchema = z
  .map(z.string(), z.unknown())
  .transform((fields) => Object.fromEntries(fields))
  .pipe(z.object({ summary: z.string(), traceback: z.string() }))
/** The outcome, the standard output and error, and further fields, of which the last is the index that the call was sent with. */
const answersSchema = z
  .array(z.tuple([z.union([z.instanceof(Uint8Array), exceptionSchema]), z.string(), z.string()], z.unknown()))
  .min(1)

export interface ItemResult {
  /** The item's position. */
  readonly name: string
  readonly status: 'ok' | 'failed' | 'no result'
  /** Empty if it is long. */
  readonly value: string
  readonly error: string
}

interface Answer extends Pick<ItemResult, 'value' | 'error'> {
  readonly outcome: TaskOutcome
}

/** Whether `askee.map` or an executor sent the job, with a function. */
export function isFunctionJob(parts: readonly JobPart[]): boolean {
  return parts.every(
    ({ campaign: { job }, names, isNamed }) =>
      isNamed &&
      job?.program?.endsWith('()') === true &&
      job.outputDir === undefined &&
      names.values().every((name) => POSITIONS.test(name)),
  )
}

/**
 * Writes each item's value as JSON to `POSITION.out`, until the job has ended.
 * @throws AskeeError `cli/usage` if the folder has other results with the same names
 */
export async function fetchFunctionResults(
  client: ControlClient,
  parts: readonly JobPart[],
  outputDir: string,
  emit: Emit,
): Promise<{ record: RunRecord; items: ItemResult[] }> {
  const record = new RunRecord(outputDir)
  const own = new Set(parts.map(({ campaign }) => campaign.id))
  const found = new Map<string, ItemResult>()
  const changes = new Map<string, string>()
  const detectChange = (name: string): string | undefined => {
    const { failure, written } = record.entries.get(name) ?? {}
    if (failure !== null || isResultLost(outputDir, name, written)) return undefined
    return detectResultChange(outputDir, name, written) ?? detectFileChange(outputDir, name, written)
  }
  let length = 0
  for (const { campaign, names } of parts) {
    const written = new Map<number, string[]>()
    const withdraw = (index: number): void => {
      for (const name of written.get(index) ?? []) {
        discardResult(record, outputDir, name)
        found.delete(name)
      }
    }
    const save = (name: string, index: number, key: string, { outcome, value, error }: Answer): void => {
      assertNameIsFree(outputDir, name, record, own)
      const entry = record.entries.get(name)
      if (entry?.key !== key || entry.failure === undefined || isResultLost(outputDir, name, entry.written)) {
        // Recorded first, so that after a kill the files are not taken for the user's.
        record.save([[name, { key, campaign: campaign.id, index }]])
        const failure = writeOutcome(outputDir, name, outcome)
        record.save([
          [name, { key, campaign: campaign.id, index, failure, written: describeWritten(outcome) }],
        ])
      } else {
        const change = detectChange(name)
        if (change !== undefined) changes.set(name, change)
      }
      const failure = record.entries.get(name)?.failure ?? null
      found.set(name, {
        name,
        status: failure === null ? 'ok' : 'failed',
        value,
        error: error || (failure ?? ''),
      })
    }
    await collectCampaignResults(
      client,
      campaign.id,
      async ({ index, trap, digest }, pieces) => {
        const taskName = names.get(index)
        if (taskName === undefined) return
        const answers = await readAnswers(await buffer(pieces), trap, Number.parseInt(taskName, 10))
        const positions = parsePositions(taskName, answers.length)
        withdraw(index)
        for (const [place, position] of positions.entries()) {
          const answer = answers[answers.length === positions.length ? place : 0] as Answer
          if (position !== null) save(String(position), index, `${digest}/${place}`, answer)
        }
        const used = positions.filter((position) => position !== null)
        written.set(index, used.map(String))
        length = used.reduce((most, position) => Math.max(most, position + 1), length)
      },
      { withdraw },
    )
    for (const name of names.values())
      length = parsePositions(name, 1).reduce<number>((most, at) => Math.max(most, (at ?? -1) + 1), length)
  }
  // The script has since removed or changed these items.
  for (const [name, { campaign }] of [...record.entries])
    if (own.has(campaign) && !found.has(name) && detectChange(name) === undefined)
      discardResult(record, outputDir, name)
  const items = Array.from(
    { length },
    (_, at): ItemResult => found.get(`${at}`) ?? { name: `${at}`, status: 'no result', value: '', error: '' },
  )
  const rows = items.map(({ name, status, value, error }) => {
    const output = { ok: `${name}.out`, failed: `${name}.err`, 'no result': '' }[status]
    return [name, status, value, output, error]
  })
  writeTable(outputDir, [['item', 'status', 'value', 'output', 'error'], ...rows], emit)
  warnAboutChanges(changes, emit)
  await confirmFetched(client, record, changes)
  return { record, items }
}

/** The positions of a task's items. Null stands for an answer that the job no longer uses. */
function parsePositions(name: string, count: number): (number | null)[] {
  if (/^\d+$/.test(name)) return Array.from({ length: count }, (_, offset) => Number(name) + offset)
  return name.split(',').flatMap((run): (number | null)[] => {
    if (run.startsWith('x')) return Array(Number(run.slice(1))).fill(null)
    const [first = 0, last = first] = run.split('-').map(Number)
    return Array.from({ length: Math.abs(last - first) + 1 }, (_, i) => first + i * Math.sign(last - first))
  })
}

/**
 * Returns an answer for each call of a task, or one for all if the task has failed as a whole.
 * @param first the index of the first call, which the answers of releases up to 0.5.0 do not state
 */
async function readAnswers(output: Uint8Array, trap: string | null, first: number): Promise<Answer[]> {
  let task: TaskOutcome
  try {
    task = await decodeOutcome('program', { output, trap })
  } catch (error) {
    if (errorCode(error) !== 'wasi/output') throw error
    return [failed(errorText(error))]
  }
  const encoded = task.output.files.find(({ path }) => path === ANSWER_FILE)?.bytes
  const failure = describeFailure(task)
  if (failure !== null && (encoded === undefined || failure !== `exit code ${CALL_RAISED}`))
    return [{ outcome: task, value: '', error: '' }]
  const decoded = encoded && orUndefined(() => decodePythonValue(encoded).value)
  const whole = exceptionSchema.safeParse(decoded).data
  if (whole !== undefined) return [failed(whole.summary, whole.traceback)]
  const answers = answersSchema.safeParse(decoded).data
  if (answers === undefined) return [failed('the task has no valid answers')]
  const files = Map.groupBy(
    task.output.files.filter(({ path }) => path !== ANSWER_FILE),
    ({ path }) => CALL_FILE.exec(path)?.[1],
  )
  return answers.map(([result, stdout, stderr, , , , index], place) => {
    const ofCall = files.get(String(typeof index === 'number' ? index : first + place)) ?? []
    // Files that belong to no call, such as those of compiled code, are written once.
    const common = place === 0 ? (files.get(undefined) ?? []) : []
    const moved = ofCall.map(({ path, bytes }) => ({ path: path.replace(CALL_FILE, '$2'), bytes }))
    const made = [...new Map([...common, ...moved].map((file) => [file.path, file])).values()]
    if (result instanceof Uint8Array) return returned(result, stdout + stderr, made)
    return failed(result.summary, stdout + stderr + result.traceback, made)
  })
}

function returned(encoded: Uint8Array, printed: string, files: readonly ProgramFile[]): Answer {
  const shown = orUndefined(() => {
    const { value, isPartial } = decodePythonValue(encoded)
    const json = formatPythonValue(value)
    return {
      ...json,
      isPartial: isPartial || json.isPartial,
      cell: typeof value === 'string' ? value : json.text,
    }
  })
  if (shown === undefined) return failed("the volunteer's answer is not valid data")
  const all = [...files, ...(shown.isPartial ? [{ path: VALUE_FILE, bytes: encoded }] : [])]
  const output = { stdout: utf8(`${shown.text}\n`), stderr: utf8(printed), files: all, exitCode: 0 }
  const value = shown.cell.length > MAX_CELL_LENGTH ? '' : escapeTerminalText(shown.cell)
  return { outcome: { output, trap: null }, value, error: '' }
}

function failed(summary: string, details = `${summary}\n`, files: ProgramFile[] = []): Answer {
  const output = { stdout: new Uint8Array(), stderr: utf8(details), files, exitCode: CALL_RAISED }
  return {
    outcome: { output, trap: null },
    value: '',
    error: escapeTerminalText(summary.slice(0, MAX_CELL_LENGTH)),
  }
}
