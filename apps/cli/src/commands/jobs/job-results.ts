/** `askee results` for jobs whose tasks have names, exit codes, error output and files. */
import type { CampaignOverviewView, ControlClient } from '@askee/client'
import { AskeeError, errorCode, errorText, shellQuote } from '@askee/core'
import {
  collectCampaignResults,
  describeFailure,
  formatUndecidedReasons,
  type ItemResult,
  ignoreAcceptedExitCode,
  type JobPart,
  type RunRecord,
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

interface TaskEnding {
  /** Why the program failed, or null. */
  readonly error: string | null
  readonly preview: string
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

export async function waitForPart(client: ControlClient, part: JobPart): Promise<EndedPart> {
  const { id, job } = part.campaign
  const endings = new Map<number, TaskEnding>()
  await collectCampaignResults(
    client,
    id,
    async ({ index, trap }, pieces) => {
      try {
        await withOutcome(part, pieces, trap, (outcome, read) => {
          const error = ignoreAcceptedExitCode(describeFailure(outcome), job?.okExit)
          const [stdout = new Uint8Array()] = read('stdout')
          const { stderr } = outcome.output
          const lastLine = stderr.subarray(stderr.subarray(0, -1).lastIndexOf(0x0a) + 1)
          endings.set(index, { error, preview: formatPreview(error === null ? stdout : lastLine) })
        })
      } catch (error) {
        if (errorCode(error) !== 'wasi/output') throw error
        endings.set(index, { error: errorText(error), preview: '' })
      }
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
): Promise<EndedPart> {
  const { id, job } = part.campaign
  const endings = new Map<number, TaskEnding>()
  for (const [name, { campaign, index, failure }] of record.entries) {
    const error = ignoreAcceptedExitCode(failure, job?.okExit)
    // A task of a Python function has an entry for each item, and has failed if any has.
    if (campaign === id && error !== undefined && !endings.get(index)?.error)
      endings.set(index, { error, preview: `${name}.${error === null ? 'out' : 'failed'}` })
  }
  return { ...part, endings, view: await client.overview(id) }
}

/** Lists a job's tasks, with the failed ones first. */
export function listTasks(
  parts: readonly EndedPart[],
): { name: string; status: 'failed' | 'no result' | 'ok'; error: string; preview: string }[] {
  return parts
    .flatMap(({ names, endings, view }) =>
      [...names].map(([index, name]) => {
        const { error = view.tasks[index]?.failure?.message, preview = '' } = endings.get(index) ?? {}
        const status = error === null ? 'ok' : error === undefined ? 'no result' : 'failed'
        return { name, status, error: error ?? '', preview } as const
      }),
    )
    .sort((a, b) => Number(b.status === 'failed') - Number(a.status === 'failed'))
}

/** @param items the results of a Python function, which are listed instead of its tasks */
export function printJobTable(id: string, parts: readonly EndedPart[], items?: readonly ItemResult[]): void {
  const noun = items === undefined ? 'task' : 'item'
  const tasks =
    items
      ?.map((item) => ({ ...item, preview: formatPreview(Buffer.from(item.value)) }))
      .sort((a, b) => Number(b.status === 'failed') - Number(a.status === 'failed')) ?? listTasks(parts)
  const rows = tasks
    .slice(0, MAX_ROWS)
    .map(({ name, status, error, preview }) => [name, status, error, preview].map(escapeTerminalText))
  printToStdout(formatTable([noun, 'status', 'error', 'output'], rows))
  if (tasks.length > MAX_ROWS) printToStdout(`… ${tasks.length - MAX_ROWS} more`)
  for (const { view, names } of parts) {
    const own = view.tasks.filter(({ index }) => names.has(index))
    for (const line of formatUndecidedReasons(own, {}, (index) => escapeTerminalText(names.get(index) ?? '')))
      printToStdout(line)
    for (const { node, offence, task } of view.accused)
      printToStdout(`accused: ${node} (${offence}, ${task})`)
  }
  const { ok = [], failed = [] } = Object.groupBy(tasks, ({ status }) => status)
  printNote(
    `${shortId(id)}: ${ok.length} of ${formatCount(tasks.length, noun)} succeeded, ${failed.length} failed`,
  )
  if (failed[0] !== undefined && items === undefined)
    printNpxHint(
      `To see a task's error output: askee results ${shortId(id)} --stderr ${escapeTerminalText(shellQuote(failed[0].name))}${extractAgentOptions(process.argv)}`,
    )
}

/** Prints one stream of one task, without waiting for the job. @throws AskeeError `cli/no-data` if the task has no result */
export async function printTaskStream(
  client: ControlClient,
  parts: readonly JobPart[],
  name: string,
  stream: 'stdout' | 'stderr',
): Promise<void> {
  for (const part of parts) {
    const [index] = part.names.entries().find(([, one]) => one === name) ?? []
    if (index === undefined) continue
    if (stream === 'stderr' && part.format === 'task')
      throw usageError('only WASI programs that askee run or Python sends return their error output')
    const { id } = part.campaign
    const { result, failure, reason } = (await client.overview(id)).tasks[index] ?? {}
    if (result)
      return withOutcome(part, await client.output(id, result.output), result.trap, (_, read) => {
        for (const piece of read(stream)) writeStdout(piece)
      })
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
