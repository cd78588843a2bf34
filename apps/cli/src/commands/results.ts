import type { CampaignOverviewView, ControlClient, ResultView } from '@askee/client'
import { Command } from 'commander'
import { EXIT } from '../exit.ts'
import { count } from '../terminal/count.ts'
import { printable, printData, printNote, printText } from '../terminal/output.ts'
import { outputCell } from '../terminal/output-cell.ts'
import { formatTable } from '../terminal/table.ts'
import { trapLines } from '../terminal/traps.ts'
import { controlClient } from './options.ts'
import { OutputFolder } from './output-folder.ts'
import { type Awaited, waitTelling } from './waiting.ts'

type Accepted = ResultView & { type: 'accepted' }

/** Results written at once. */
const AT_ONCE = 8
/** What is looked at of a large output, to show it. Bytes. */
const HEAD_BYTES = 4096
/** Nobody reads a longer table. */
const MOST_ROWS = 1000

export interface ResultOptions {
  readonly data?: string
  readonly control?: string
  readonly json?: boolean
  readonly outputDir?: string
}

/** `askee results`: waits for a campaign, also one of a command that is long gone. */
export function resultsCommand(): Command {
  return new Command('results')
    .argument('<campaign>', 'its id as submit printed it, or a prefix of it')
    .description('wait for a campaign and show its results')
    .option('--output-dir <directory>', 'write each accepted output to a file, named by its number')
    .option('--data <directory>', 'data directory of the agent')
    .option('--control <socket>', 'control socket of the agent')
    .option('--json', 'print one object')
    .action(async (given: string, options: ResultOptions) => {
      const client = controlClient(options)
      const { id, purpose, tasks, f, engines, assurance } = await client.overview(given)
      const folder =
        options.outputDir === undefined ? undefined : await OutputFolder.open(options.outputDir, id)
      const awaited = { id, purpose, tasks: tasks.length, f, engines, assurance }
      await showResults(client, awaited, options, folder)
    })
}

/** Waits for a campaign's end, writing and telling how it goes, and prints its results. */
export async function showResults(
  client: ControlClient,
  campaign: Awaited,
  options: ResultOptions,
  folder?: OutputFolder,
): Promise<void> {
  const { id } = campaign
  const cells = await waitTelling(client, campaign, () => takeResults(client, id, folder))
  const view = await client.overview(id)
  if (options.json === true) await printCampaign(client, view)
  else printTable(view, cells, folder)
  for (const line of trappedLines(view.tasks)) printNote(line)
  if (view.tasks.some((task) => task.state !== 'accepted')) process.exitCode = EXIT.failure
}

/** What failed though its results are accepted: the exit code does not tell. Empty when no task ended in a trap. */
export function trappedLines(
  tasks: readonly { readonly index: number; readonly result?: { readonly trap: string | null } | null }[],
): string[] {
  const trapped = tasks.filter(({ result }) => typeof result?.trap === 'string')
  if (trapped.length === 0) return []
  const all = trapped.length === tasks.length ? 'all of ' : ''
  return [
    ...trapLines(trapped.map(({ result }) => result?.trap ?? null)),
    `The program failed in ${all}${count(trapped.length, 'task')} (${firstOf(trapped)}): the result is its output up to the failure.`,
  ]
}

function firstOf(tasks: readonly { readonly index: number }[]): string {
  const indices = tasks.map(({ index }) => index)
  return indices.length > 8 ? `${indices.slice(0, 8).join(', ')} …` : indices.join(', ')
}

/** Takes each result as it is accepted, until the campaign is over: into the folder, and into a cell of the table. */
async function takeResults(
  client: ControlClient,
  id: string,
  folder: OutputFolder | undefined,
): Promise<ReadonlyMap<number, string>> {
  const cells = new Map<number, string>()
  const take = async ({ index, digest, output }: Accepted): Promise<void> => {
    const small = output === null ? undefined : Buffer.from(output, 'base64')
    if (small !== undefined) cells.set(index, outputCell(small))
    const isWanted = folder !== undefined && !folder.has(index)
    if (small !== undefined) {
      if (isWanted) await folder.write(index, [small])
      return
    }
    const pieces = headOf(await client.output(id, digest), (head) => cells.set(index, outputCell(head)))
    if (isWanted) await folder.write(index, pieces)
    else for await (const _ of pieces) break
  }
  // Several at once: each waits for the disk.
  const taking = new Set<Promise<void>>()
  for await (const result of client.results(id)) {
    if (result.type !== 'accepted') continue
    const taken = take(result)
    taking.add(taken)
    void taken.then(() => taking.delete(taken)).catch(() => undefined)
    if (taking.size >= AT_ONCE) await Promise.race(taking)
  }
  await Promise.all(taking)
  return cells
}

/** Passes an output on; its beginning is shown. */
async function* headOf(
  pieces: AsyncIterable<Uint8Array>,
  show: (head: Uint8Array) => void,
): AsyncGenerator<Uint8Array> {
  let isFirst = true
  for await (const piece of pieces) {
    // A character that the cut goes through is no sign of binary data.
    if (isFirst) show(Buffer.from(new TextDecoder().decode(piece.subarray(0, HEAD_BYTES), { stream: true })))
    isFirst = false
    yield piece
  }
}

/** A campaign as `--json` prints it, outputs in hexadecimal: one object, of any length. */
export async function printCampaign(client: ControlClient, view: CampaignOverviewView): Promise<void> {
  const { tasks, ...rest } = view
  printText(`${JSON.stringify(rest).slice(0, -1)},"tasks":[`)
  let isFirst = true
  const comma = (): string => {
    const text = isFirst ? '' : ','
    isFirst = false
    return text
  }
  for await (const event of client.results(view.id)) {
    if (event.type === 'over') continue
    const task = tasks[event.index]
    if (event.type === 'undecidable' || !task?.result) {
      printText(`${comma()}${JSON.stringify(task)}`)
      continue
    }
    const { output: _, ...result } = task.result
    const { result: __, ...about } = task
    printText(
      `${comma()}${JSON.stringify(about).slice(0, -1)},"result":${JSON.stringify(result).slice(0, -1)},"output":"`,
    )
    if (event.output !== null) printText(Buffer.from(event.output, 'base64').toString('hex'))
    else
      for await (const piece of await client.output(view.id, event.digest))
        printText(Buffer.from(piece).toString('hex'))
    printText('"}}')
  }
  printData(']}')
}

function printTable(
  view: CampaignOverviewView,
  cells: ReadonlyMap<number, string>,
  folder: OutputFolder | undefined,
): void {
  const columns = [
    { title: 'task', align: 'right' },
    { title: 'state', align: 'left' },
    { title: 'trap', align: 'left' },
    { title: 'fuel', align: 'right' },
    { title: 'replicas', align: 'right' },
    { title: 'votes by engine', align: 'left' },
    { title: 'output', align: 'left' },
  ] as const
  const rows = view.tasks.slice(0, MOST_ROWS).map((task) => [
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
  if (view.cancelled !== null) printData(`cancelled: ${printable(view.cancelled)}\n`)
  printData(formatTable(columns, rows))
  const { length } = view.tasks
  if (length > MOST_ROWS) {
    const accepted = view.tasks.filter(({ state }) => state === 'accepted').length
    printData(`… ${length - MOST_ROWS} more; ${accepted} of ${length} accepted`)
  }
  if (folder !== undefined) printNote(`results are in ${printable(folder.path)}`)
  for (const line of reasonLines(view.tasks)) printData(line)
  for (const { node, offence, task } of view.accused) printData(`accused: ${node} (${offence}, ${task})`)
}

/** Why tasks have no result: each reason once, however many tasks it stopped. */
export function reasonLines(
  tasks: readonly Pick<CampaignOverviewView['tasks'][number], 'index' | 'reason'>[],
): string[] {
  const byReason = Map.groupBy(
    tasks.filter(({ reason }) => reason !== null),
    ({ reason }) => reason as string,
  )
  return [...byReason].map(([reason, stopped]) => {
    return `\n${count(stopped.length, 'task')} undecided (${firstOf(stopped)}): ${printable(reason)}`
  })
}
