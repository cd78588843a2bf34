/** `askee results` for jobs whose tasks have names, exit codes, error output and files. */
import { type CampaignOverviewView, type ControlClient, findRejection } from '@askee/client'
import { AskeeError, errorCode, errorText, shellQuote } from '@askee/core'
import {
  adviseOnFailedTasks,
  arrangeTasks,
  collectCampaignResults,
  describeFailure,
  formatUndecidedReasons,
  hasOnlyRaised,
  type ItemResult,
  ignoreAcceptedExitCode,
  isCrash,
  isFunctionJob,
  type JobPart,
  MAX_EXAMINED_FAILURES,
  type RunRecord,
  readAdviceContext,
  readStoredErrorTail,
  STDERR_TAIL_BYTES,
  withFlags,
  withOutcome,
} from '@askee/jobs'
import { usageError } from '../../exit.ts'
import { formatCount } from '../../terminal/count.ts'
import { extractAgentOptions, printNpxHint } from '../../terminal/hints.ts'
import { escapeTerminalText, printNote, printToStdout, writeStdout } from '../../terminal/output.ts'
import { formatOutputCell } from '../../terminal/output-cell.ts'
import { formatTable } from '../../terminal/table.ts'
import { shortId } from './waiting.ts'

export const MAX_ROWS = 1000
/** How many leading bytes of a large output are read for its preview in the results table. */
const HEAD_BYTES = 4096
export const FUNCTION_STREAMS_NOTE =
  "--stdout and --stderr name a task, which runs a batch of items, and show neither a function's values nor what it printed. Use --output-dir FOLDER: N.out is the value of item N, and N.err what it printed."

export interface TaskEnding {
  /** Why the program failed, or null. */
  readonly error: string | null
  readonly preview: string
  /** The end of a failed program's error output. Only the first failures have it. */
  readonly stderr?: Uint8Array | undefined
  /** Whether the task ran a function, and each call raised an exception. */
  readonly hasOnlyRaised?: boolean | undefined
}

/** A campaign that has ended, and how each of its programs did. */
export interface EndedPart extends JobPart {
  readonly view: CampaignOverviewView
  readonly endings: ReadonlyMap<number, TaskEnding>
}

export function formatPreview(output: Uint8Array): string {
  // Truncation may split a UTF-8 character, which must not make the text look binary.
  const text = new TextDecoder().decode(output.subarray(0, HEAD_BYTES), { stream: true })
  return formatOutputCell(text.includes('\ufffd') ? output.subarray(0, HEAD_BYTES) : Buffer.from(text))
}

/** Decodes a task's output for the table. */
export async function readEnding(
  part: Pick<JobPart, 'format'>,
  okExit: readonly number[] | undefined,
  pieces: AsyncIterable<Uint8Array>,
  trap: string | null,
): Promise<TaskEnding> {
  try {
    return await withOutcome(part, pieces, trap, (outcome, read) => {
      const error = ignoreAcceptedExitCode(describeFailure(outcome), okExit)
      const [stdout = new Uint8Array()] = read('stdout')
      const { stderr, files } = outcome.output
      const lastLine = stderr.subarray(stderr.subarray(0, -1).lastIndexOf(0x0a) + 1)
      return {
        error,
        preview: formatPreview(error === null ? stdout : lastLine),
        stderr: error === null ? undefined : stderr.slice(-STDERR_TAIL_BYTES),
        hasOnlyRaised: hasOnlyRaised(files),
      }
    })
  } catch (error) {
    if (errorCode(error) !== 'wasi/output') throw error
    return { error: errorText(error), preview: '' }
  }
}

export async function waitForPart(client: ControlClient, part: JobPart): Promise<EndedPart> {
  const { id, job } = part.campaign
  const endings = new Map<number, TaskEnding>()
  let examined = 0
  await collectCampaignResults(
    client,
    id,
    async ({ index, trap, rejections }, pieces) => {
      const { stderr, ...ending } = await readEnding(
        part,
        job?.okExit,
        pieces,
        findRejection(rejections) ?? trap,
      )
      endings.set(index, stderr && examined++ < MAX_EXAMINED_FAILURES ? { ...ending, stderr } : ending)
    },
    { withdraw: (index) => void endings.delete(index) },
  )
  return { ...part, endings, view: await client.overview(id) }
}

/** Like {@link waitForPart} for a campaign whose results are in a folder, so that they are not downloaded again. */
export async function readFetchedPart(
  client: ControlClient,
  part: JobPart,
  record: RunRecord,
  outputDir: string,
): Promise<EndedPart> {
  const { id, job } = part.campaign
  const endings = new Map<number, TaskEnding>()
  let examined = 0
  for (const [name, { campaign, index, failure }] of record.entries) {
    const error = ignoreAcceptedExitCode(failure, job?.okExit)
    // A task of a Python function has an entry for each item, and has failed if any has.
    if (campaign === id && error !== undefined && !endings.get(index)?.error)
      endings.set(index, {
        error,
        preview: `${name}.${error === null ? 'out' : 'failed'}`,
        stderr:
          error !== null && examined++ < MAX_EXAMINED_FAILURES
            ? readStoredErrorTail(outputDir, name, STDERR_TAIL_BYTES)
            : undefined,
      })
  }
  return { ...part, endings, view: await client.overview(id) }
}

/** A task or an item in the table of results. */
export interface ResultRow {
  readonly name: string
  readonly status: 'failed' | 'no result' | 'ok'
  readonly error: string
  readonly preview: string
  /** A function's item. Only a record has it. */
  readonly input?: string
  /** Whether a record has only its authors' word for the result. */
  readonly isUnverified?: boolean
}

/** @param error undefined if the task has no result and did not fail */
export function toRow(name: string, error: string | null | undefined, preview = ''): ResultRow {
  const status = error === null ? 'ok' : error === undefined ? 'no result' : 'failed'
  return { name, status, error: error ?? '', preview }
}

export function listTasks(parts: readonly EndedPart[]): ResultRow[] {
  return arrangeTasks(parts).tasks.map(({ part: { endings, view }, index, name }) => {
    const { error = view.tasks[index]?.failure?.message, preview } = endings.get(index) ?? {}
    return toRow(name, error, preview)
  })
}

export function toItemRow(item: ItemResult): ResultRow {
  return { ...item, preview: formatPreview(Buffer.from(escapeTerminalText(item.value))) }
}

/** Prints the failed rows first. */
export function printRows(noun: 'task' | 'item', rows: readonly ResultRow[]): void {
  const hasInputs = rows.some(({ input }) => input !== undefined)
  const cells = rows
    .toSorted((a, b) => Number(b.status === 'failed') - Number(a.status === 'failed'))
    .slice(0, MAX_ROWS)
    .map(({ name, input = '', status, error, preview, isUnverified }) =>
      [
        name,
        ...(hasInputs ? [input] : []),
        isUnverified ? `${status} (unverified)` : status,
        error,
        preview,
      ].map(escapeTerminalText),
    )
  printToStdout(formatTable([noun, ...(hasInputs ? ['input'] : []), 'status', 'error', 'output'], cells))
  if (rows.length > MAX_ROWS) printToStdout(`… ${rows.length - MAX_ROWS} more`)
}

/** @param word what selects the job in a command */
export function printTotals(
  id: string,
  word: string,
  noun: 'task' | 'item',
  rows: readonly ResultRow[],
): void {
  const { ok = [], failed = [] } = Object.groupBy(rows, ({ status }) => status)
  printNote(
    `${shortId(id)}: ${ok.length} of ${formatCount(rows.length, noun)} succeeded, ${failed.length} failed`,
  )
  if (failed[0] !== undefined && noun === 'task')
    printNpxHint(
      escapeTerminalText(
        `To see a task's error output: askee results ${shellQuote(word)} --stderr ${shellQuote(failed[0].name)}`,
      ) + extractAgentOptions(process.argv),
    )
  const crashed = noun === 'task' ? failed.find(({ error }) => isCrash(error)) : undefined
  if (crashed !== undefined)
    printNote(
      `For a backtrace of a compiled program, repeat its askee run with: --local --task ${escapeTerminalText(shellQuote(crashed.name))}`,
    )
}

export async function printJobTable(
  client: ControlClient,
  id: string,
  parts: readonly EndedPart[],
  noun: 'task' | 'item',
  rows: readonly ResultRow[],
): Promise<void> {
  printRows(noun, rows)
  const advice = new Set<string>()
  for (const { view, names, endings } of parts) {
    const own = view.tasks.filter(({ index }) => names.has(index))
    const failed = own.flatMap(({ index, cpuTimeMs }) => {
      const { error, stderr } = endings.get(index) ?? {}
      return error ? [{ failure: error, cpuTimeMs, stderr }] : []
    })
    const needsAdvice = failed.length > 0 || own.some(({ failure }) => failure)
    const context = needsAdvice ? await readAdviceContext(client, view) : {}
    for (const one of adviseOnFailedTasks(failed, context)) advice.add(withFlags(one))
    for (const line of formatUndecidedReasons(own, context, (index) =>
      escapeTerminalText(names.get(index) ?? ''),
    ))
      printToStdout(line)
    for (const { node, offence, task } of view.accused)
      printToStdout(`accused: ${node} (${offence}, ${task})`)
  }
  printTotals(id, shortId(id), noun, rows)
  for (const line of advice) printNote(line)
}

/** Prints one stream of one task, without waiting for the job. @throws AskeeError `cli/no-data` if the task has no result */
export async function printTaskStream(
  client: ControlClient,
  parts: readonly JobPart[],
  name: string,
  stream: 'stdout' | 'stderr',
): Promise<void> {
  if (isFunctionJob(parts)) printNote(FUNCTION_STREAMS_NOTE)
  for (const part of parts) {
    const [index] = part.names.entries().find(([, one]) => one === name) ?? []
    if (index === undefined) continue
    assertHasStream(part, stream)
    const { id } = part.campaign
    const { result, failure, reason, rejections } = (await client.overview(id)).tasks[index] ?? {}
    const rejection = stream === 'stdout' ? findRejection(rejections) : undefined
    if (rejection !== undefined) throw new AskeeError('cli/no-data', `task ${name} failed: ${rejection}`)
    if (result) return printStream(part, await client.output(id, result.output), result.trap, stream)
    const why = failure
      ? `${failure.message}. To see what it writes until then, repeat its askee run with: --local --task ${shellQuote(name)}`
      : (reason ?? 'it has not finished')
    throw new AskeeError('cli/no-data', `task ${name} has returned no output: ${why}`)
  }
  throw new AskeeError(
    'cli/no-data',
    `the job has no task ${name}. One is named ${parts.at(-1)?.names.values().next().value}`,
  )
}

export function assertHasStream({ format }: Pick<JobPart, 'format'>, stream: 'stdout' | 'stderr'): void {
  if (stream === 'stderr' && format === 'task')
    throw usageError('only WASI programs that askee run or Python sends return their error output')
}

export function printStream(
  part: Pick<JobPart, 'format'>,
  pieces: AsyncIterable<Uint8Array>,
  trap: string | null,
  stream: 'stdout' | 'stderr',
): Promise<void> {
  return withOutcome(part, pieces, trap, (_, read) => {
    for (const piece of read(stream)) writeStdout(piece)
  })
}
