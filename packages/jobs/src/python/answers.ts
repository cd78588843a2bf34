/**
 * Splits the output of a function's task into an outcome for each call, as if each had been a task of its own.
 * `_guest/wire.py` of the Python package defines the format.
 */
import { errorCode, errorText, orUndefined, utf8 } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import type { ProgramFile } from '@askee/wasi'
import { z } from 'zod'
import { decodeOutcome, describeFailure, type TaskOutcome } from '../results/outputs.ts'
import type { Observation } from '../results/reports.ts'
import { MAX_REPORTED_PATHS } from '../results/unsent-paths.ts'
import { decodePythonValue, formatPythonValue } from './values.ts'

const ANSWER_FILE = '.askee-answer'
/** The exit code of a task in which a call raised an exception. */
export const CALL_RAISED = 70
/** The path of a file that one call created: see `_guest/files.py`. */
const CALL_FILE = /^\.askee-calls\/(?<callIndex>\d+)\/(?<name>.+)$/s
/** Keeps the encoded value if its JSON is incomplete, because the folder may become the only copy. */
const VALUE_FILE = '.askee-value'
/** A longer value is only in its file. */
const MAX_CELL_LENGTH = 1000

/** An answer travels as a tuple of these fields. */
const ANSWER_FIELDS = ['outcome', 'stdout', 'stderr', 'warnings', 'streams', 'draws', 'callIndex', 'report']
const MAX_REPORTED_LENGTH = 2048

const namesSchema = z.array(z.string().max(MAX_REPORTED_LENGTH)).max(MAX_REPORTED_PATHS).optional()

const exceptionSchema = z
  .map(z.string(), z.unknown())
  .transform((fields) => Object.fromEntries(fields))
  .pipe(z.object({ summary: z.string(), traceback: z.string() }))

const answerSchema = z
  .array(z.unknown())
  .transform((values) => Object.fromEntries(ANSWER_FIELDS.map((field, i) => [field, values[i]])))
  .pipe(
    z.object({
      /** The encoded return value, or the exception that the function raised. */
      outcome: z.union([z.instanceof(Uint8Array), exceptionSchema]),
      stdout: z.string(),
      stderr: z.string(),
      /** The index with which the call was sent. The answers in stored jobs may lack it. */
      callIndex: z.number().optional().catch(undefined),
      /** Whether the call read the date, its missed paths, its listed folders and its missed variables. */
      report: z.tuple([z.unknown(), namesSchema, namesSchema, namesSchema]).optional().catch(undefined),
    }),
  )
const answersSchema = z.array(answerSchema).min(1)

/** What one call contributes to the output folder. */
export interface CallResult {
  /** The content of the item's files. */
  readonly outcome: TaskOutcome
  /** The value for the table. Empty if it is long, or if the call failed. */
  readonly value: string
  /** The exception's summary for the table, or empty. */
  readonly error: string
}

/**
 * Returns a result for each call of a task, or one for all if the task has failed as a whole.
 * @param firstIndex the index of the first call, for answers that do not state theirs
 */
export async function readCallResults(
  output: Uint8Array,
  trap: string | null,
  firstIndex: number,
): Promise<CallResult[]> {
  let task: TaskOutcome
  try {
    task = await decodeOutcome('program', { output, trap })
  } catch (error) {
    if (errorCode(error) !== 'wasi/output') throw error
    return [failedCall(errorText(error))]
  }
  const encoded = task.output.files.find(({ path }) => path === ANSWER_FILE)?.bytes
  const failure = describeFailure(task)
  const hasRaised = encoded !== undefined && failure === `exit code ${CALL_RAISED}`
  if (failure !== null && !hasRaised) return [{ outcome: task, value: '', error: '' }]

  const decoded = encoded && orUndefined(() => decodePythonValue(encoded).value)
  const batchException = exceptionSchema.safeParse(decoded).data
  if (batchException !== undefined) return [failedCall(batchException.summary, batchException.traceback)]
  const answers = answersSchema.safeParse(decoded).data
  if (answers === undefined) return [failedCall('the task has no valid answers')]

  const { common, byCall } = groupFiles(task.output.files)
  return answers.map(({ outcome, stdout, stderr, callIndex }, offset) => {
    const own = byCall.get(String(callIndex ?? firstIndex + offset)) ?? []
    // The common files are written once, with the first call's.
    const files = withoutDuplicates(offset === 0 ? [...common, ...own] : own)
    const printed = stdout + stderr
    if (outcome instanceof Uint8Array) return returned(outcome, printed, files)
    return failedCall(outcome.summary, printed + outcome.traceback, files)
  })
}

/** Returns what each call of a task that has returned a value has reported, with its place in the task. */
export async function readCallObservations(
  output: Uint8Array,
  trap: string | null,
): Promise<(Observation & { call: number })[]> {
  const { files } = (await decodeOutcome('program', { output, trap })).output
  const { byCall } = groupFiles(files)
  return (readAnswers(files) ?? []).flatMap(({ outcome, callIndex, report }, call) => {
    const [, missed, listed, variables] = report ?? []
    const created = byCall.get(String(callIndex))?.map(({ path }) => path) ?? []
    return outcome instanceof Uint8Array ? [{ call, created, report: { missed, listed, variables } }] : []
  })
}

/** Whether the task ran a function, and each call raised an exception. */
export function hasOnlyRaised(files: readonly ProgramFile[]): boolean {
  return readAnswers(files)?.every(({ outcome }) => !(outcome instanceof Uint8Array)) === true
}

function readAnswers(files: readonly ProgramFile[]): z.output<typeof answersSchema> | undefined {
  const encoded = files.find(({ path }) => path === ANSWER_FILE)?.bytes
  return answersSchema.safeParse(encoded && orUndefined(() => decodePythonValue(encoded).value)).data
}

interface CreatedFiles {
  /** The files that belong to no call, such as those of compiled code. */
  readonly common: ProgramFile[]
  /** Each call's files with the paths at which it created them, by the call's index. */
  readonly byCall: Map<string, ProgramFile[]>
}

function groupFiles(files: readonly ProgramFile[]): CreatedFiles {
  const common: ProgramFile[] = []
  const byCall = new Map<string, ProgramFile[]>()
  for (const file of files) {
    if (file.path === ANSWER_FILE) continue
    const { callIndex, name } = CALL_FILE.exec(file.path)?.groups ?? {}
    if (callIndex === undefined || name === undefined) {
      common.push(file)
      continue
    }
    const own = byCall.get(callIndex) ?? []
    own.push({ path: name, bytes: file.bytes })
    byCall.set(callIndex, own)
  }
  return { common, byCall }
}

/** Keeps the last file with each path. */
function withoutDuplicates(files: readonly ProgramFile[]): ProgramFile[] {
  const byPath = new Map(files.map((file) => [file.path, file]))
  return [...byPath.values()]
}

/** What a text file cannot hold: control characters other than tabs and line breaks, and unpaired surrogates. */
const UNWRITABLE = /[^\P{Cc}\t\n\r]|\p{Cs}/gu

/** The result of a call that returned a value. Its JSON takes the place of a program's standard output. */
function returned(encoded: Uint8Array, printed: string, created: readonly ProgramFile[]): CallResult {
  const formatted = orUndefined(() => formatValue(encoded))
  if (formatted === undefined) return failedCall("the volunteer's answer is not valid data")
  const { json, cell, isPartial } = formatted
  const files = isPartial ? [...created, { path: VALUE_FILE, bytes: encoded }] : [...created]
  const output = { stdout: utf8(`${json}\n`), stderr: utf8(printed), files, exitCode: 0 }
  const value = cell.length > MAX_CELL_LENGTH ? '' : cell.replace(UNWRITABLE, escapeTerminalText)
  return { outcome: { output, trap: null }, value, error: '' }
}

/** Formats an encoded value for its file and for the table, where a string has no quotes. */
function formatValue(encoded: Uint8Array): { json: string; cell: string; isPartial: boolean } {
  const decoded = decodePythonValue(encoded)
  const formatted = formatPythonValue(decoded.value)
  return {
    json: formatted.text,
    cell: formatCell(decoded.value) ?? formatted.text,
    isPartial: decoded.isPartial || formatted.isPartial,
  }
}

/** JSON has no such numbers, so its text quotes them. These spellings are numbers to Python, pandas and R. */
function formatCell(value: unknown): string | undefined {
  if (typeof value === 'string') return value
  if (typeof value !== 'number' || Number.isFinite(value)) return undefined
  return String(value).replace('Infinity', 'inf')
}

export function failedCall(summary: string, details = `${summary}\n`, files: ProgramFile[] = []): CallResult {
  const output = { stdout: new Uint8Array(), stderr: utf8(details), files, exitCode: CALL_RAISED }
  return {
    outcome: { output, trap: null },
    value: '',
    error: escapeTerminalText(summary.slice(0, MAX_CELL_LENGTH)),
  }
}
