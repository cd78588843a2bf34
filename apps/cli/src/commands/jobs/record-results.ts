/** `askee results` for a job's record. It needs no agent, and runs none of the record's code. */
import { createWriteStream, existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { AskeeError, claimingDiskSpace, renameWithRetry, shellQuote } from '@askee/core'
import {
  describeFailure,
  fetchFunctionResults,
  fetchJobResults,
  type ItemResult,
  ignoreAcceptedExitCode,
  type RunRecord,
  readCallResults,
} from '@askee/jobs'
import { openRecordResults, type RecordedPart, type RecordedResults, type RecordedTask } from '@askee/record'
import { EXIT_CODES } from '../../exit.ts'
import { formatCount } from '../../terminal/count.ts'
import { escapeTerminalText, type JsonOption, printNote } from '../../terminal/output.ts'
import { ProgressLine } from '../../terminal/progress-line.ts'
import { createTerminalContext } from './job-events.ts'
import {
  assertHasStream,
  FUNCTION_STREAMS_NOTE,
  formatPreview,
  printRows,
  printStream,
  printTotals,
  type ResultRow,
  readEnding,
  toItemRow,
  toRow,
} from './job-results.ts'
import { printRecordForPython, printRecordJson } from './record-json.ts'
import {
  createRecordSource,
  describeTaskFailure,
  explainMissingOutput,
  hasPositions,
  toFolderParts,
} from './record-source.ts'
import { positionOf } from './whole-job.ts'

/** The plain items and values in an output folder. A record of version 2 has the same file. */
const VALUES_FILE = 'values.jsonl'
/** An output folder has this file, with the encoded value, for each item whose JSON is incomplete. */
const ENCODED_VALUE_FILE = '.askee-value'
const MAX_NAMED_FILES = 3

export interface RecordResultsOptions extends JsonOption {
  /** Returns the folder to write to, given the job's id. */
  readonly outputDirOf: (job: string) => string | undefined
  readonly stdout?: string
  readonly stderr?: string
  readonly replaced?: boolean
  readonly forPython?: boolean
}

/** @throws AskeeError `record/different` before anything is shown or written */
export async function showRecord(path: string, options: RecordResultsOptions): Promise<void> {
  const progress = new ProgressLine()
  using record = await openRecordResults(path, {
    onProgress: (_, done) => progress.update(() => `tasks checked: ${done}`),
  }).finally(() => progress.clear())
  const notes = listNotes(path, record, options)
  const isByPosition = hasPositions(record)
  if (options.forPython === true) return await printRecordForPython(record, isByPosition, notes)
  for (const note of notes) printNote(note)
  if (options.stdout !== undefined) return await printTaskStream(record, options.stdout, 'stdout')
  if (options.stderr !== undefined) return await printTaskStream(record, options.stderr, 'stderr')

  const { job } = record.verification
  const isFunction = isByPosition && record.isFunction
  const outputDir = options.outputDirOf(job)
  const folder = outputDir === undefined ? undefined : await writeFolder(record, isFunction, outputDir)
  const rows = isFunction ? await listItems(record, folder?.items) : await listTasks(record, folder)
  const noun = isFunction ? 'item' : 'task'
  if (options.json === true) await printRecordJson(record, isByPosition)
  else {
    printRows(noun, rows)
    printTotals(job, path, noun, rows)
  }
  if (outputDir !== undefined) printNote(`results are in ${escapeTerminalText(outputDir)}`)
  if (record.unsent > 0 || rows.some(({ status }) => status !== 'ok')) process.exitCode = EXIT_CODES.failure
}

/** What the reader must know about these results. The notes are safe to print. */
function listNotes(path: string, record: RecordedResults, { replaced }: RecordResultsOptions): string[] {
  const { signer, excerpts, unlisted, replaced: replacedTasks } = record.verification
  const { count, paths } = unlisted.ignored
  const named = paths.slice(0, MAX_NAMED_FILES).join(', ') + (count > MAX_NAMED_FILES ? ' …' : '')
  return [
    `The record is unchanged since ${signer} signed it. Nothing was replayed; to compute its results again: askee verify ${shellQuote(path)}`,
    excerpts > 0 &&
      `The values of ${formatCount(excerpts, 'task')} are only in plain form, and rest on the authors' word: they have withheld the data that would verify them.`,
    record.unsent > 0 && `The job lacks ${formatCount(record.unsent, 'task')} that were never sent.`,
    replaced &&
      replacedTasks > 0 &&
      'A record has only the digests of replaced tasks, so they are not shown.',
    count > 0 && `Ignored ${formatCount(count, 'file')} that the record does not list: ${named}`,
  ].flatMap((note) => (note ? escapeTerminalText(note) : []))
}

async function printTaskStream(
  record: RecordedResults,
  name: string,
  stream: 'stdout' | 'stderr',
): Promise<void> {
  if (record.isFunction) printNote(FUNCTION_STREAMS_NOTE)
  for (const part of record.parts) {
    const task = part.tasks.find(({ line }) => line.name === name)
    if (task === undefined) continue
    assertHasStream(part, stream)
    if (task.output === undefined)
      throw new AskeeError('cli/no-data', `task ${name} has no output: ${explainMissingOutput(task)}`)
    return printStream(part, task.output.read(), task.output.trap, stream)
  }
  const example = record.parts.flatMap(({ tasks }) => tasks).at(-1)?.line.name ?? ''
  throw new AskeeError(
    'cli/no-data',
    escapeTerminalText(`the record has no task ${name}. One is named ${example.slice(0, 200)}`),
  )
}

/** The results in an output folder, and the name that each task has there, by its part's id and its index. */
interface WrittenFolder {
  readonly entries: RunRecord['entries']
  readonly items: readonly ItemResult[] | undefined
  readonly names: ReadonlyMap<string, ReadonlyMap<number, string>>
}

async function writeFolder(
  record: RecordedResults,
  isFunction: boolean,
  path: string,
): Promise<WrittenFolder> {
  const parts = toFolderParts(record, isFunction)
  const fetch = isFunction ? fetchFunctionResults : fetchJobResults
  const fetched: { record: RunRecord; items?: readonly ItemResult[] } = await fetch(
    createRecordSource(record),
    parts,
    path,
    createTerminalContext().emit,
  )
  if (isFunction) await writeValues(record, join(path, VALUES_FILE))
  const partial = fetched.items?.filter(({ name }) =>
    existsSync(join(path, `${name}.files`, ENCODED_VALUE_FILE)),
  )
  if (partial?.length)
    printNote(
      `results.csv and N.out simplify the values of ${formatCount(partial.length, 'item')}, and may lack parts such as a data frame's index or dates. Read ${VALUES_FILE} instead, or use askee.results in Python.`,
    )
  return {
    entries: fetched.record.entries,
    items: fetched.items,
    names: new Map(parts.map((part) => [part.campaign.id, part.names])),
  }
}

/** Yields the lines in the order of the items. Only those that are ahead of their turn wait in memory. */
async function* readValueLines({ parts }: RecordedResults): AsyncGenerator<string> {
  const ordered = parts
    .flatMap(({ tasks }) => tasks)
    .sort((a, b) => positionOf(a.line.name) - positionOf(b.line.name))
  const waiting = new Map<number, string>()
  let next = 0
  for (const task of ordered) {
    for (const { position, json } of await task.readCalls()) waiting.set(position, `${json}\n`)
    for (; waiting.has(next); waiting.delete(next++)) yield waiting.get(next) as string
  }
  for (const [, line] of [...waiting].sort(([a], [b]) => a - b)) yield line
}

async function writeValues(record: RecordedResults, path: string): Promise<void> {
  if (existsSync(path)) return printNote(`${escapeTerminalText(path)} exists already, and was not replaced`)
  const partial = `${path}.${process.pid}.part`
  try {
    await pipeline(claimingDiskSpace(partial, readValueLines(record)), createWriteStream(partial))
    await renameWithRetry(partial, path)
  } finally {
    await rm(partial, { force: true })
  }
}

async function listTasks(record: RecordedResults, folder: WrittenFolder | undefined): Promise<ResultRow[]> {
  const rowOf = async (part: RecordedPart, task: RecordedTask): Promise<ResultRow> => {
    const { name } = task.line
    if (task.output === undefined)
      return { ...toRow(name, describeTaskFailure(task)?.message), error: explainMissingOutput(task) }
    if (folder === undefined) {
      const { error, preview } = await readEnding(part, part.okExit, task.output.read(), task.output.trap)
      return toRow(name, error, preview)
    }
    const file = folder.names.get(part.id)?.get(task.index) ?? name
    const error = ignoreAcceptedExitCode(folder.entries.get(file)?.failure, part.okExit)
    return toRow(name, error, `${file}.${error === null ? 'out' : 'failed'}`)
  }
  const rows: ResultRow[] = []
  for (const part of record.parts) for (const task of part.tasks) rows.push(await rowOf(part, task))
  return rows
}

/**
 * Lists a function's items by position, with their inputs. A position that no task has gets a row too.
 * @param written the items of an output folder, which need not be decoded again
 */
async function listItems(record: RecordedResults, written?: readonly ItemResult[]): Promise<ResultRow[]> {
  const rows: ResultRow[] = written?.map(toItemRow) ?? []
  for (const task of record.parts.flatMap(({ tasks }) => tasks)) {
    const { output } = task
    const results =
      output && !written ? await readCallResults(await buffer(output.read()), output.trap, 0) : []
    const positions = task.listPositions(results.length)
    for (const [offset, position] of positions.entries()) {
      // A task that has failed as a whole has one result for all of its items.
      const result = results[results.length === positions.length ? offset : 0]
      if (position === null || result === undefined) continue
      const failure = describeFailure(result.outcome)
      const value = escapeTerminalText(result.value)
      const preview = formatPreview(value ? Buffer.from(value) : result.outcome.output.stdout)
      rows[position] = toRow(String(position), failure && (result.error || failure), preview)
    }
    for (const { position, json } of await task.readItems()) {
      const row = rows[position] ?? toRow(String(position), undefined)
      rows[position] = {
        ...row,
        input: formatItem(json),
        isUnverified: output?.isExcerpt === true,
        ...(!output && { error: explainMissingOutput(task) }),
      }
    }
  }
  return Array.from(rows, (row, position) => row ?? toRow(String(position), undefined))
}

/** Returns the start of the item in a line of plain values. Numbers keep their text, which JavaScript might round. */
function formatItem(line: string): string {
  const { item, args, kwargs } = JSON.parse(line, (_, value: unknown, context?: { source?: string }) =>
    typeof value === 'number' ? (JSON as JsonWithRawText).rawJSON(context?.source ?? '') : value,
  )
  const shown = args === undefined ? item : kwargs === undefined ? args : { args, kwargs }
  return formatPreview(Buffer.from(typeof shown === 'string' ? shown : JSON.stringify(shown ?? null)))
}

type JsonWithRawText = typeof JSON & { rawJSON(text: string): unknown }
