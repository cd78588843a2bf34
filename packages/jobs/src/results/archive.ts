/** Lists the files of a job's output folder without writing them. The agent reads each from its store when it is needed. */
import { buffer } from 'node:stream/consumers'
import { type CampaignOverviewView, findRejection } from '@askee/client'
import { AskeeError } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import { type OutputPart, type OutputSource, sliceOutput, tryIndexProgramOutput } from '@askee/wasi'
import {
  formatItemTable,
  type ItemResult,
  isFunctionJob,
  listItemPositions,
  splitIntoItems,
  toItemResult,
} from '../python/function-results.ts'
import type { ResultPart } from './fetch.ts'
import { describeFailure, ignoreAcceptedExitCode, readStoredOutput, type TaskOutcome } from './outputs.ts'
import type { RunRecordEntry } from './record.ts'
import { arrangeTasks } from './rows.ts'
import { formatAnswer, formatResultsTable, MAX_ANSWER_BYTES, type ResultsTableRow } from './table.ts'

export const TABLE_FILE = 'results.csv'

export interface ResultFile extends OutputPart {
  readonly path: string
}

interface TaskState extends Pick<CampaignOverviewView['tasks'][number], 'cpuTimeMs' | 'rejections'> {
  readonly state: string
  readonly result: { readonly output: string; readonly trap: string | null } | null
  readonly failure?: { readonly message: string } | undefined
}

/** A campaign that the agent has, or one of which only an output folder is left. */
export type StoredPart = ResultPart &
  (
    | { readonly tasks: readonly TaskState[]; open(digest: string): Promise<OutputSource | undefined> }
    | { readonly outputDir: string; readonly entries: ReadonlyMap<string, RunRecordEntry> }
  )

/**
 * A record would present a rejected result as a right one.
 * @throws AskeeError `job/rejected`
 */
export function assertNoneRejected(part: StoredPart): void {
  for (const [index, name] of part.names) {
    const reason = 'tasks' in part ? findRejection(part.tasks[index]?.rejections) : undefined
    if (reason === undefined) continue
    const text = `a record cannot publish the rejected result of task ${name}. Repeat the job as its error says: ${reason}`
    throw new AskeeError('job/rejected', escapeTerminalText(text))
  }
}

interface Content {
  readonly stdout: OutputPart
  readonly stderr: OutputPart
  readonly files: readonly ResultFile[]
}

type StoredTask = Pick<ResultsTableRow, 'entry' | 'abortReason'> & { readonly content?: Content }

/**
 * Yields the files of the results so far, and last their table.
 * @throws AskeeError `control/not-found` if an output is lost
 */
export async function* listResultFiles(parts: readonly StoredPart[]): AsyncGenerator<ResultFile> {
  if (parts.length > 0 && isFunctionJob(parts)) return yield* listItemFiles(parts)
  const okExit = parts.at(-1)?.campaign.job?.okExit
  const { parameters, tasks } = arrangeTasks(parts)
  const rows: ResultsTableRow[] = []
  for (const { part, index, name, input, cells } of tasks) {
    const { content, ...ending } = await readTask(part, index, name)
    const isSuccess = ignoreAcceptedExitCode(ending.entry?.failure, okExit) === null
    const stdout = isSuccess && content && content.stdout.size <= MAX_ANSWER_BYTES && content.stdout
    rows.push({
      input,
      cells,
      name,
      ...ending,
      ...(stdout && { answer: formatAnswer(await buffer(stdout.read())) }),
    })
    if (content !== undefined) yield* layOut(name, content, isSuccess)
  }
  yield { path: TABLE_FILE, ...toPart(formatResultsTable(parameters, rows, okExit)) }
}

async function readTask(part: StoredPart, index: number, name: string): Promise<StoredTask> {
  if ('outputDir' in part) {
    const entry = part.entries.get(name)
    return entry?.failure === undefined
      ? { entry }
      : { entry, content: toContent(readStoredOutput(part.outputDir, name)) }
  }
  const { state, result, failure, cpuTimeMs, rejections } = part.tasks[index] ?? {}
  if (!result)
    return { entry: undefined, abortReason: state === 'undecidable' ? failure?.message : undefined }
  const { trap } = result
  const source = await openOutput(part, index, result.output)
  const program = part.format === 'task' ? undefined : await tryIndexProgramOutput(source)
  // A stored job may lack its format, so an output that is not a program's counts as plain bytes.
  const isProgram =
    program !== undefined && (program.exitCode !== null || (trap !== null && program.hasContent))
  const exitCode = isProgram ? program.exitCode : part.campaign.job?.format === 'program' ? null : 0
  return {
    entry: {
      failure: findRejection(rejections) ?? describeFailure({ trap, output: { exitCode } }),
      cpuTimeMs,
    },
    content: isProgram
      ? program
      : { stdout: sliceOutput(source), stderr: sliceOutput(source, 0, 0), files: [] },
  }
}

async function* listItemFiles(parts: readonly StoredPart[]): AsyncGenerator<ResultFile> {
  const items = new Map<number, ItemResult>()
  for (const part of parts) {
    if ('outputDir' in part) continue
    for (const [index, name] of part.names) {
      const { result, rejections } = part.tasks[index] ?? {}
      if (!result) continue
      const output = await buffer(sliceOutput(await openOutput(part, index, result.output)).read())
      for (const { position, result: call } of await splitIntoItems(name, output, result.trap, rejections)) {
        const failure = describeFailure(call.outcome)
        items.set(position, toItemResult(position, call, failure))
        yield* layOut(String(position), toContent(call.outcome.output), failure === null)
      }
    }
  }
  yield { path: TABLE_FILE, ...toPart(formatItemTable(listItemPositions(parts, items))) }
}

async function openOutput(
  part: Extract<StoredPart, { tasks: unknown }>,
  index: number,
  digest: string,
): Promise<OutputSource> {
  const source = await part.open(digest)
  if (source !== undefined) return source
  throw new AskeeError('control/not-found', `the output of task ${part.names.get(index)} is lost`)
}

/** The paths are those that `writeOutcome` gives. */
function* layOut(
  name: string,
  { stdout, stderr, files }: Content,
  isSuccess: boolean,
): Generator<ResultFile> {
  yield { path: isSuccess ? `${name}.out` : `${name}.failed/stdout`, ...stdout }
  if (stderr.size > 0) yield { path: `${name}.err`, ...stderr }
  for (const file of files) yield { ...file, path: `${name}.${isSuccess ? '' : 'failed/'}files/${file.path}` }
}

function toContent({ stdout, stderr, files }: Omit<TaskOutcome['output'], 'exitCode'>): Content {
  const created = files.map(({ path, bytes }) => ({ path, ...toPart(bytes) }))
  return { stdout: toPart(stdout), stderr: toPart(stderr), files: created }
}

function toPart(bytes: Uint8Array): OutputPart {
  return {
    size: bytes.byteLength,
    async *read() {
      yield bytes
    },
  }
}
