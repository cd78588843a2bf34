import type { CampaignOverviewView, ControlClient } from '@askee/client'
import type { Fuel } from '@askee/core'
import {
  collectCampaignResults,
  explainTraps,
  type FailureAdviceContext,
  formatLostWork,
  formatTaskList,
  formatUndecidedReasons,
} from '@askee/jobs'
import { Command } from 'commander'
import { EXIT_CODES } from '../exit.ts'
import { formatCount } from '../terminal/count.ts'
import {
  escapeTerminalText,
  type JsonOption,
  printNote,
  printToStdout,
  writeStdout,
} from '../terminal/output.ts'
import { formatOutputCell } from '../terminal/output-cell.ts'
import { alignRight, formatTable } from '../terminal/table.ts'
import { type ClientOptions, createClient } from './client.ts'
import { InterruptNotice } from './interrupt-notice.ts'
import { OutputFolder } from './output-folder.ts'
import { type AwaitedCampaigns, reportWhileWaiting } from './waiting.ts'

/** How many leading bytes of a large output are read for its preview in the results table. */
const HEAD_BYTES = 4096
const MAX_ROWS = 1000

export function createResultsCommand(): Command {
  return new Command('results')
    .argument('<campaign>', 'its id as submit printed it, or a prefix of it')
    .description('wait for a campaign and show its results')
    .option('--output-dir <directory>', 'write each accepted output to a file, named by its number')
    .option('--data <directory>', 'data directory of the agent')
    .option('--control <socket>', 'control socket of the agent')
    .option('--json', 'print one object')
    .action(async (given: string, options: ClientOptions & { outputDir?: string }) => {
      const client = createClient(options)
      const { id, purpose, f, engines, assurance } = await client.overview(given)
      const folder =
        options.outputDir === undefined ? undefined : await OutputFolder.open(options.outputDir, id)
      const notice = new InterruptNotice()
      using _listener = notice.listen()
      await showResults(client, { ids: [id], purpose, f, engines, assurance }, options, notice, folder)
    })
}

/** Waits for a campaign to end while writing its outputs, then prints its results. */
export async function showResults(
  client: ControlClient,
  campaign: AwaitedCampaigns,
  options: JsonOption,
  notice: InterruptNotice,
  folder?: OutputFolder,
): Promise<void> {
  const [id = ''] = campaign.ids
  notice.onEvent({ type: 'waiting', awaited: campaign })
  const stopReporting = reportWhileWaiting(client, { ...campaign, onPoll: notice.onPoll })
  const cells = await takeResults(client, id, folder).finally(stopReporting)
  notice.onEvent({ type: 'step-ended' })
  const view = await client.overview(id)
  for (const { index, withdrawn } of view.tasks) {
    if (!withdrawn) continue
    cells.delete(index)
    await folder?.remove(index)
  }
  if (options.json === true) await printCampaign(client, view)
  else printTable(view, cells, folder)
  const printReason = options.json === true ? printNote : printToStdout
  for (const line of formatUndecidedReasons(view.tasks, campaign.context)) printReason(line)
  for (const line of formatTrappedTasks(view.tasks, campaign.context)) printNote(line)
  for (const line of [...formatLostWork(view.lost), ...confidenceLines(view)]) printNote(line)
  const changed = folder?.changed ?? []
  if (changed.length > 0) {
    const names = changed.slice(0, 10).map(escapeTerminalText).join(', ') + (changed.length > 10 ? ' …' : '')
    printNote(
      `${formatCount(changed.length, 'file')} changed after being written: ${names}. Delete such a file, and the same command restores it.`,
    )
  }
  if (changed.length > 0 || view.tasks.some((task) => task.state !== 'accepted'))
    process.exitCode = EXIT_CODES.failure
}

/** Formats how sure the campaign's results are, and which results were corrected or withdrawn after delivery. */
function confidenceLines({ tasks, confidence }: CampaignOverviewView): string[] {
  const revisions = (['corrected', 'withdrawn'] as const).flatMap((what) => {
    const indexes = tasks.filter((task) => task[what]).map(({ index }) => index)
    if (indexes.length === 0) return []
    return `${formatCount(indexes.length, 'result')} ${what} after volunteers were caught lying: task ${indexes.join(', ')}`
  })
  return confidence === undefined ? revisions : [...revisions, confidence.summary]
}

/** Formats a note on the tasks that trapped. A trap counts as an accepted result, so the exit code does not reveal it. */
export function formatTrappedTasks(
  tasks: readonly {
    readonly index: number
    readonly result?: { readonly trap: string | null; readonly fuel?: string } | null
    readonly cpuTimeMs?: number | undefined
  }[],
  context: FailureAdviceContext = {},
): string[] {
  const trapped = tasks.filter(({ result }) => typeof result?.trap === 'string')
  if (trapped.length === 0) return []
  const all = trapped.length === tasks.length ? 'all of ' : ''
  // A task that ran out of fuel has used exactly its limit.
  const starved = trapped.find(({ result }) => result?.trap === 'out-of-fuel')
  const fuel = starved?.result?.fuel
  const limits = { ...(fuel !== undefined && { fuel: BigInt(fuel) as Fuel }), ...context.limits }
  const traps = trapped.map(({ result }) => result?.trap ?? null)
  return [
    ...explainTraps(traps, { ...context, limits, cpuTimeMs: starved?.cpuTimeMs }),
    `The program failed in ${all}${formatCount(trapped.length, 'task')} (${formatTaskList(trapped)}): the result is its output up to the failure, which --output-dir stores as NUMBER.failed.`,
  ]
}

/** Writes each result to the folder once it is accepted. Returns a preview of each output for the table, by task index. */
async function takeResults(
  client: ControlClient,
  id: string,
  folder: OutputFolder | undefined,
): Promise<Map<number, string>> {
  const cells = new Map<number, string>()
  await collectCampaignResults(client, id, async ({ index, trap, corrected, output: small }, output) => {
    if (corrected) await folder?.remove(index)
    if (small !== null) cells.set(index, formatOutputCell(Buffer.from(small, 'base64')))
    const ending = trap === null ? 'out' : 'failed'
    const pieces =
      small !== null ? output : withPreview(output, (head) => cells.set(index, formatOutputCell(head)))
    if (folder === undefined) for await (const _ of pieces) break
    else if (folder.has(index)) await folder.compare(index, pieces, ending)
    else await folder.write(index, pieces, ending)
  })
  return cells
}

/** Yields an output's chunks unchanged, and calls `show` with its first bytes. */
async function* withPreview(
  pieces: AsyncIterable<Uint8Array>,
  show: (head: Uint8Array) => void,
): AsyncGenerator<Uint8Array> {
  let isFirst = true
  for await (const piece of pieces) {
    // Truncation may split a UTF-8 character, which must not make the text look binary.
    if (isFirst) show(Buffer.from(new TextDecoder().decode(piece.subarray(0, HEAD_BYTES), { stream: true })))
    isFirst = false
    yield piece
  }
}

/** Prints a campaign for `--json`, with outputs in hexadecimal. The object is streamed, so it may be of any size. */
export async function printCampaign(client: ControlClient, view: CampaignOverviewView): Promise<void> {
  const { tasks, ...rest } = view
  writeStdout(`${JSON.stringify(rest).slice(0, -1)},"tasks":[`)
  let separator = ''
  for await (const event of client.results(view.id)) {
    if (event.type === 'over') continue
    const task = tasks[event.index]
    const comma = separator
    separator = ','
    if (event.type === 'undecidable' || !task?.result) {
      writeStdout(`${comma}${JSON.stringify(task)}`)
      continue
    }
    const { output: _, ...result } = task.result
    const { result: __, ...about } = task
    writeStdout(
      `${comma}${JSON.stringify(about).slice(0, -1)},"result":${JSON.stringify(result).slice(0, -1)},"output":"`,
    )
    if (event.output !== null) writeStdout(Buffer.from(event.output, 'base64').toString('hex'))
    else
      for await (const piece of await client.output(view.id, event.digest))
        writeStdout(Buffer.from(piece).toString('hex'))
    writeStdout('"}}')
  }
  printToStdout(']}')
}

function printTable(view: CampaignOverviewView, cells: Map<number, string>, folder?: OutputFolder): void {
  const [task, fuel, replicas] = [alignRight('task'), alignRight('fuel'), alignRight('replicas')]
  const columns = [task, 'state', 'trap', fuel, replicas, 'votes by engine', 'output']
  const rows = view.tasks.slice(0, MAX_ROWS).map((task) => [
    String(task.index),
    task.checked ? 'checked' : task.state,
    task.result?.trap ?? '',
    task.result?.fuel ?? '',
    String(task.replicas),
    Object.entries(task.engines)
      .map(([engine, votes]) => `${engine} ${votes}`)
      .join(', '),
    cells.get(task.index) ?? '',
  ])
  if (view.cancelled !== null) printToStdout(`cancelled: ${escapeTerminalText(view.cancelled)}\n`)
  printToStdout(formatTable(columns, rows))
  const { length } = view.tasks
  if (length > MAX_ROWS) {
    const accepted = view.tasks.filter(({ state }) => state === 'accepted').length
    printToStdout(`… ${length - MAX_ROWS} more; ${accepted} of ${length} accepted`)
  }
  if (folder !== undefined) printNote(`results are in ${escapeTerminalText(folder.path)}`)
  for (const { node, offence, task } of view.accused) printToStdout(`accused: ${node} (${offence}, ${task})`)
}
