import { join } from 'node:path'
import type { CampaignOverviewView, ConfidenceView, ControlClient } from '@askee/client'
import { type SelectedJob, selectJobs } from '@askee/client'
import type { Fuel } from '@askee/core'
import {
  assertNotStopped,
  checkFinishedResults,
  checkWhileReading,
  collectCampaignResults,
  explainTraps,
  type FailureAdviceContext,
  fetchFunctionResults,
  fetchJobResults,
  formatLostWork,
  formatTaskList,
  formatUndecidedReasons,
  type ItemResult,
  isFunctionJob,
  loadJobPart,
  type RunRecord,
  reportVolunteerWarnings,
  writeTable,
} from '@askee/jobs'
import { Command, Option } from 'commander'
import { EXIT_CODES } from '../../exit.ts'
import { formatCount } from '../../terminal/count.ts'
import { createDetailsOption, showsDetails, tailorTo } from '../../terminal/details.ts'
import {
  escapeTerminalText,
  type JsonOption,
  printNote,
  printToStdout,
  writeStdout,
} from '../../terminal/output.ts'
import { formatOutputCell } from '../../terminal/output-cell.ts'
import { alignRight, formatTable } from '../../terminal/table.ts'
import { type ClientOptions, createClient } from '../client.ts'
import { InterruptNotice } from './interrupt-notice.ts'
import { assessJob } from './job-confidence.ts'
import { createTerminalContext } from './job-events.ts'
import {
  type EndedPart,
  formatPreview,
  MAX_ROWS,
  printJobTable,
  printTaskStream,
  readFetchedPart,
  toItemRow,
  waitForPart,
} from './job-results.ts'
import { JOBS_HELP } from './job-selection.ts'
import { OutputFolder } from './output-folder.ts'
import { findRecords } from './record-selection.ts'
import { type AwaitedCampaigns, formatUnsentTasks, reportWhileWaiting, shortId } from './waiting.ts'
import { isContinuedPythonJob, listTasksInOrder, mergeParts } from './whole-job.ts'

type TaskView = CampaignOverviewView['tasks'][number]

interface ResultsOptions extends ClientOptions {
  readonly outputDir?: string | undefined
  readonly replaced?: boolean
  readonly stdout?: string
  readonly stderr?: string
  readonly forPython?: boolean
  readonly onlyCheck?: boolean
}

export function createResultsCommand(): Command {
  return new Command('results')
    .argument('<job...>', `${JOBS_HELP}; or the paths of records, which need no agent`)
    .description('wait for jobs and show their results')
    .option(
      '--output-dir <directory>',
      'write each result to a file named after its task, and results.csv; several jobs get a folder each',
    )
    .addOption(
      new Option('--stdout <task>', "print one task's output").conflicts(['json', 'outputDir', 'stderr']),
    )
    .addOption(
      new Option('--stderr <task>', "print one task's error output").conflicts(['json', 'outputDir']),
    )
    .option('--replaced', 'include the tasks that a later command replaced')
    .option('--data <directory>', 'data directory of the agent')
    .option('--control <socket>', 'control socket of the agent')
    .addOption(createDetailsOption())
    .option('--json', 'print one object for each part of a job, or one for a whole job from Python')
    .addOption(new Option('--for-python', 'read a record for the Python package').hideHelp())
    .addOption(new Option('--only-check', 'store the verdicts that the Python package needs').hideHelp())
    .action(async (words: string[], options: ResultsOptions) => {
      const records = await findRecords(words, options)
      const names = words.filter((word) => !records.includes(word))
      const client = createClient(options)
      const jobs = names.length === 0 ? [] : selectJobs(await client.campaigns(), names, 'none', printNote)
      const { outputDir } = options
      const outputDirOf = (id: string): string | undefined =>
        outputDir && jobs.length + records.length > 1 ? join(outputDir, shortId(id)) : outputDir
      for (const job of jobs) await showJob(client, job, { ...options, outputDir: outputDirOf(job.id) })
      for (const path of records)
        await (await import('./record-results.ts')).showRecord(path, { ...options, outputDirOf })
    })
}

async function showJob(agent: ControlClient, job: SelectedJob, options: ResultsOptions): Promise<void> {
  const { outputDir, stdout, stderr, onlyCheck } = options
  if (stdout !== undefined || onlyCheck) await checkFinishedResults(agent, job.campaigns)
  if (onlyCheck) return writeStdout('{}\n')
  const client = checkWhileReading(agent, job.campaigns)
  const loadParts = () =>
    Promise.all(
      job.campaigns.map(async (campaign) => {
        const part = await loadJobPart(client, campaign, { withReplaced: options.replaced === true })
        assertNotStopped(part)
        return part
      }),
    )
  if (stdout !== undefined) return printTaskStream(client, await loadParts(), stdout, 'stdout')
  if (stderr !== undefined) return printTaskStream(client, await loadParts(), stderr, 'stderr')
  const ids = job.campaigns.map(({ id }) => id)
  const { id, purpose, f, engines, assurance } = await client.overview(ids.at(-1) ?? '')
  const awaited = { ids, purpose, f, engines, assurance }
  const notice = new InterruptNotice()
  using _listener = notice.listen()
  notice.onEvent({ type: 'waiting', awaited })
  await using _warnings = reportVolunteerWarnings(client, createTerminalContext().emit)
  const reporting = <T>(work: Promise<T>): Promise<T> =>
    work.finally(reportWhileWaiting(client, { ...awaited, onPoll: notice.onPoll }))
  const parts = await reporting(loadParts())
  if (parts.length === 1 && parts[0]?.format === 'task' && !parts[0].isNamed) {
    const folder = outputDir === undefined ? undefined : await OutputFolder.open(outputDir, id)
    return showResults(client, awaited, options, notice, folder)
  }
  const fetch = isFunctionJob(parts) ? fetchFunctionResults : fetchJobResults
  const { record, items }: { record?: RunRecord; items?: readonly ItemResult[] } = outputDir
    ? await reporting<{ record: RunRecord }>(fetch(client, parts, outputDir, createTerminalContext().emit))
    : {}
  const ended = await reporting(
    Array.fromAsync(parts, (part) =>
      record && outputDir ? readFetchedPart(client, part, record, outputDir) : waitForPart(client, part),
    ),
  )
  notice.onEvent({ type: 'step-ended' })
  const rows = items?.map(toItemRow) ?? listTasksInOrder(ended)
  const { confidence, qualify } = assessJob(ended, rows)
  if (options.json === true) await printJobJson(client, job, ended, qualify)
  else await printJobTable(client, job.id, ended, items ? 'item' : 'task', rows)
  for (const { view } of ended)
    for (const line of [...formatLostWork(view.lost), ...formatRevisions(view)]) printNote(line)
  for (const line of formatConfidence(confidence)) printNote(line)
  if (outputDir !== undefined) printNote(`results are in ${escapeTerminalText(outputDir)}`)
  const isPartial = (job.labels.unsent ?? 0) > 0
  if (isPartial) printNote(formatUnsentTasks(job))
  if (isPartial || rows.some(({ status }) => status !== 'ok')) process.exitCode = EXIT_CODES.failure
}

async function printJobJson(
  client: ControlClient,
  job: SelectedJob,
  parts: readonly EndedPart[],
  qualify: ReturnType<typeof assessJob>['qualify'],
): Promise<void> {
  if (job.named.some(({ id }) => id === job.id) && isContinuedPythonJob(parts)) {
    const { view, indexes } = mergeParts(job.id, parts)
    const listed = parts.map((part) => {
      const renumber = (task: TaskView) => {
        const index = indexes.get(part.names.get(task.index) ?? '')
        return index === undefined ? undefined : { ...task, index, campaign: part.view.id }
      }
      return { id: part.view.id, tasks: withEndings(part).tasks.map(renumber) }
    })
    return printTasks(client, qualify(view), listed)
  }
  for (const part of parts)
    if (job.named.includes(part.campaign)) await printCampaign(client, qualify(withEndings(part)))
  const omitted = job.campaigns.filter((one) => !job.named.includes(one)).map((one) => shortId(one.id))
  if (omitted.length > 0) printNote(`this job has more results. To print them too, add: ${omitted.join(' ')}`)
}

/** Adds each task's `name` and, if it has a result, its program's `error`. */
function withEndings({ view, names, endings }: EndedPart): CampaignOverviewView {
  const tasks = view.tasks.map((task) => ({
    ...task,
    name: names.get(task.index) ?? null,
    error: endings.get(task.index)?.error,
  }))
  return { ...view, tasks }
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
  if (folder !== undefined) writeTable(folder.path, listTableCells(view), createTerminalContext().emit)
  if (options.json === true) await printCampaign(client, view)
  else printTable(view, cells, folder)
  const printReason = options.json === true ? printNote : printToStdout
  for (const line of formatUndecidedReasons(view.tasks, campaign.context)) printReason(line)
  for (const line of formatTrappedTasks(view.tasks, campaign.context)) printNote(line)
  for (const line of [
    ...formatLostWork(view.lost),
    ...formatRevisions(view),
    ...formatConfidence(view.confidence),
  ])
    printNote(line)
  const changed = folder?.changed ?? []
  if (changed.length > 0) {
    const names = changed.slice(0, 10).map(escapeTerminalText).join(', ') + (changed.length > 10 ? ' …' : '')
    printNote(
      `${formatCount(changed.length, 'file')} changed after being written: ${names}. Delete such a file, and the same command restores it.`,
    )
  }
  // Without the mark, the agent only keeps the results longer.
  if (folder !== undefined && changed.length === 0)
    await client.annotateCampaign(id, { fetched: true }).catch(() => undefined)
  if (changed.length > 0 || view.tasks.some((task) => task.state !== 'accepted'))
    process.exitCode = EXIT_CODES.failure
}

/** The header and rows of `results.csv` for tasks that have numbers instead of names. */
function listTableCells({ tasks }: CampaignOverviewView): string[][] {
  const rows = tasks.map(({ index, result, failure, cpuTimeMs }) => {
    const error = result === null ? failure?.message : result.trap
    const status = error === null ? 'ok' : error === undefined ? 'no result' : 'failed'
    const output = result === null ? '' : `${index}.${error === null ? 'out' : 'failed'}`
    return [
      `${index}`,
      status,
      cpuTimeMs === undefined ? '' : (cpuTimeMs / 1000).toFixed(3),
      output,
      error ?? '',
    ]
  })
  return [['task', 'status', 'cpu_seconds', 'output', 'error'], ...rows]
}

/** Formats which results were corrected or withdrawn after delivery. */
function formatRevisions({ tasks }: CampaignOverviewView): string[] {
  return (['corrected', 'withdrawn'] as const).flatMap((what) => {
    const indexes = tasks.filter((task) => task[what]).map(({ index }) => index)
    if (indexes.length === 0) return []
    return `${formatCount(indexes.length, 'result')} ${what} after volunteers were caught lying: task ${indexes.join(', ')}`
  })
}

function formatConfidence(confidence: ConfidenceView | undefined): string[] {
  return confidence === undefined || confidence.results === 0 ? [] : [tailorTo('stderr', confidence.summary)]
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
      small !== null ? output : withPreview(output, (head) => cells.set(index, formatPreview(head)))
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
    if (isFirst) show(piece)
    isFirst = false
    yield piece
  }
}

/** Prints a campaign for `--json`, with outputs in hexadecimal. The object is streamed, so it may be of any size. */
export async function printCampaign(client: ControlClient, view: CampaignOverviewView): Promise<void> {
  const { tasks, ...rest } = view
  await printTasks(client, rest, [{ id: view.id, tasks }])
}

/** @param campaigns each campaign's tasks by their indexes in it, with undefined for one that is left out */
async function printTasks(
  client: ControlClient,
  view: Omit<CampaignOverviewView, 'tasks'>,
  campaigns: readonly { readonly id: string; readonly tasks: readonly (TaskView | undefined)[] }[],
): Promise<void> {
  writeStdout(`${JSON.stringify(view).slice(0, -1)},"tasks":[`)
  let separator = ''
  for (const { id, tasks } of campaigns) {
    for await (const event of client.results(id)) {
      if (event.type === 'over') continue
      const task = tasks[event.index]
      if (task === undefined) continue
      writeStdout(separator)
      separator = ','
      if (event.type === 'undecidable' || !task.result || task.rejections) {
        writeStdout(JSON.stringify(task.rejections ? { ...task, result: null } : task))
        continue
      }
      const { output: _, ...result } = task.result
      const { result: __, ...about } = task
      writeStdout(
        `${JSON.stringify(about).slice(0, -1)},"result":${JSON.stringify(result).slice(0, -1)},"output":"`,
      )
      if (event.output !== null) writeStdout(Buffer.from(event.output, 'base64').toString('hex'))
      else
        for await (const piece of await client.output(id, event.digest))
          writeStdout(Buffer.from(piece).toString('hex'))
      writeStdout('"}}')
    }
  }
  printToStdout(']}')
}

function printTable(view: CampaignOverviewView, cells: Map<number, string>, folder?: OutputFolder): void {
  const [task, fuel, replicas] = [alignRight('task'), alignRight('fuel'), alignRight('replicas')]
  const isDetailed = showsDetails('stdout')
  const columns = isDetailed
    ? [task, 'state', 'trap', fuel, replicas, 'votes by engine', 'output']
    : [task, 'state', 'output']
  const describe = (task: CampaignOverviewView['tasks'][number]): string[] => [
    task.checked ? 'checked' : task.state,
    task.result?.trap ?? '',
    task.result?.fuel ?? '',
    String(task.replicas),
    Object.entries(task.engines)
      .map(([engine, votes]) => `${engine} ${votes}`)
      .join(', '),
  ]
  const rows = view.tasks
    .slice(0, MAX_ROWS)
    .map((task) => [
      String(task.index),
      ...(isDetailed ? describe(task) : [task.result?.trap ? `failed: ${task.result.trap}` : task.state]),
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
