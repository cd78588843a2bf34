/** Reads a job's results without the command that submitted it. */

import { tmpdir } from 'node:os'
import { buffer } from 'node:stream/consumers'
import { type CampaignSummaryView, groupJobs, type TaskRowsView } from '@askee/client'
import { escapeTerminalText } from '@askee/core/text'
import type { OutputChunks } from '../campaign/collect.ts'
import { usageError } from '../errors.ts'
import type { Emit } from '../events.ts'
import type { JobHost } from '../host.ts'
import { ResultCollector } from './collector.ts'
import { receiveOutcome } from './large-output.ts'
import { existingResultPaths, type TaskOutcome } from './outputs.ts'
import { RunRecord, type RunRecordEntry } from './record.ts'
import { arrangeTasks } from './rows.ts'
import { hasResultsTable, type ResultsTableRow, writeResultsTable } from './table.ts'
import { detectFileChange, detectResultChange, isResultLost, warnAboutChanges } from './verify.ts'

/** One campaign of a job. */
export interface JobPart {
  readonly campaign: CampaignSummaryView
  readonly format: 'program' | 'task'
  /** The names of the tasks that were not replaced, by index. Tasks that were submitted without names have their numbers. */
  readonly names: ReadonlyMap<number, string>
  readonly isNamed: boolean
  /** The tasks' inputs and parameters, if they were sent with them. */
  readonly rows?: TaskRowsView | undefined
}

/** What fetching needs to know about a campaign. */
export interface ResultPart extends Omit<JobPart, 'campaign'> {
  readonly campaign: Pick<CampaignSummaryView, 'id' | 'job'>
}

/** What fetching needs from an agent. A job's record can provide it too. */
export interface ResultSource extends Pick<JobHost, 'results' | 'output' | 'campaigns' | 'annotateCampaign'> {
  overview(campaign: string): Promise<{ tasks: readonly { failure?: { message: string } | undefined }[] }>
}

/** If the campaign has no label for its format, this waits for its first output, which shows the format. */
export async function loadJobPart(
  client: JobHost,
  campaign: CampaignSummaryView,
  options: { withReplaced?: boolean } = {},
): Promise<JobPart> {
  const names = await loadTaskNames(client, campaign, options)
  return { campaign, ...names, format: campaign.job?.format ?? (await detectFormat(client, campaign.id)) }
}

export async function loadTaskNames(
  client: JobHost,
  campaign: CampaignSummaryView,
  { withReplaced = false } = {},
): Promise<Pick<JobPart, 'names' | 'isNamed' | 'rows'>> {
  const { names, rows } = await client.taskNames(campaign.id)
  return { ...nameTasks(campaign, names, withReplaced), rows }
}

/** @param given the names that the agent has */
export function nameTasks(
  { id, job, tasks: length }: Pick<CampaignSummaryView, 'id' | 'job' | 'tasks'>,
  given: readonly (string | null)[] | undefined,
  withReplaced = false,
): Pick<JobPart, 'names' | 'isNamed'> {
  const prefix = job?.id === undefined ? '' : `${id.slice(0, 12)}-`
  const named = withReplaced
    ? given?.map((name, index) => name ?? `replaced-${id.slice(0, 12)}-${index}`)
    : given
  const all = named ?? Array.from({ length }, (_, index) => `${prefix}${index}`)
  const names = new Map(all.flatMap((name, index) => (name === null ? [] : [[index, name] as const])))
  return { names, isNamed: given !== undefined }
}

async function detectFormat(client: JobHost, id: string): Promise<JobPart['format']> {
  const { isProgramOutput } = await import('@askee/wasi')
  for await (const line of client.results(id)) {
    if (line.type !== 'accepted' || (line.output === '' && line.trap !== null)) continue
    return isProgramOutput(await buffer(await client.output(id, line.digest)), line.trap) ? 'program' : 'task'
  }
  return 'task'
}

/**
 * Decodes a task's output. A large output waits in a temporary file until `use` returns. `outcome` then has only the end of
 * each stream, and `read` yields all of it, in pieces that overwrite each other.
 */
export async function withOutcome<T>(
  { format }: Pick<JobPart, 'format'>,
  output: OutputChunks,
  trap: string | null,
  use: (outcome: TaskOutcome, read: (stream: 'stdout' | 'stderr') => Iterable<Uint8Array>) => T,
): Promise<T> {
  const outcome = await receiveOutcome(format, trap, output, tmpdir())
  const { staged, output: streams } = outcome
  try {
    return use(outcome, (stream) => staged?.contents.get(streams[stream])?.() ?? [streams[stream]])
  } finally {
    staged?.close()
  }
}

/**
 * Writes a job's results as `askee run` does, until the job has ended. The folder may be the one of that command.
 * @throws AskeeError `cli/usage`, before writing anything, if the folder has other results with the same names
 * @returns the folder's record, and a description of each result in the folder that differs from it. Those cause a warning
 */
export async function fetchJobResults(
  client: ResultSource,
  parts: readonly ResultPart[],
  outputDir: string,
  emit: Emit,
): Promise<{ record: RunRecord; changed: readonly string[] }> {
  const record = new RunRecord(outputDir)
  const own = new Set(parts.map(({ campaign }) => campaign.id))
  const due: [string, RunRecordEntry][] = []
  const changes = new Map<string, string>()
  const named = parts.map((part) => ({ ...part, names: namesInFolder(part, record) }))
  for (const {
    campaign: { id },
    names,
  } of named) {
    for (const [index, name] of names) {
      assertNameIsFree(outputDir, name, record, own)
      const entry = record.entries.get(name)
      if (entry?.campaign !== id) due.push([name, { key: '', campaign: id, index }])
      else if (isResultLost(outputDir, name, entry.written))
        due.push([name, { ...entry, failure: undefined }])
      else if (entry.failure === null) {
        const change =
          detectResultChange(outputDir, name, entry.written) ??
          detectFileChange(outputDir, name, entry.written)
        if (change !== undefined) changes.set(name, change)
      }
    }
  }
  record.save(due)
  for (const { campaign, format, names } of named) {
    const options = { outputDir, okExit: campaign.job?.okExit ?? [] }
    await new ResultCollector({ task: { kind: format }, options }, record, emit).follow(
      client,
      campaign.id,
      names,
    )
  }
  await writeFetchedTable(client, named, { record, outputDir }, emit)
  warnAboutChanges(changes, emit)
  await confirmFetched(client, record, changes)
  return {
    record,
    changed: [...changes].map(([name, change]) => `${escapeTerminalText(name)}.out ${change}`),
  }
}

/**
 * @param own the job's campaigns
 * @throws AskeeError `cli/usage` if the folder has another job's result, or a file of the user's, with this name
 */
export function assertNameIsFree(
  outputDir: string,
  name: string,
  record: RunRecord,
  own: ReadonlySet<string>,
): void {
  const entry = record.entries.get(name)
  if (entry === undefined ? existingResultPaths(outputDir, name).length > 0 : !own.has(entry.campaign))
    throw usageError(
      escapeTerminalText(`${outputDir} has another job's result ${name}: name a new or empty folder`),
    )
}

/** A table of `askee run` stays, because that command may have selected or rearranged its rows. */
async function writeFetchedTable(
  client: ResultSource,
  parts: readonly ResultPart[],
  { record, outputDir }: { readonly record: RunRecord; readonly outputDir: string },
  emit: Emit,
): Promise<void> {
  if (record.entries.values().some(({ key }) => key !== '') && hasResultsTable(outputDir)) return
  const hasRows = parts.every(({ rows, names }) => rows !== undefined || names.size === 0)
  const loaded = await Array.fromAsync(parts, async (part) => {
    const isComplete = part.names.values().every((name) => record.entries.get(name)?.failure !== undefined)
    return { ...part, tasks: isComplete ? [] : (await client.overview(part.campaign.id)).tasks }
  })
  const { parameters, tasks } = arrangeTasks(loaded)
  const rows = tasks.map(({ part, index, ...task }): ResultsTableRow => {
    const entry = record.entries.get(task.name)
    const abortReason = entry?.failure === undefined ? part.tasks[index]?.failure?.message : undefined
    return { ...task, entry, abortReason }
  })
  const okExit = parts.at(-1)?.campaign.job?.okExit
  writeResultsTable(outputDir, parameters, rows, okExit, emit, hasRows ? undefined : 'plain')
}

/** If the agent lacks the tasks' names, the folder of `askee run` has them. */
function namesInFolder(
  { campaign: { id }, names, isNamed }: ResultPart,
  record: RunRecord,
): JobPart['names'] {
  if (isNamed || !record.campaigns.has(id)) return names
  return new Map(
    record.entries
      .entries()
      .flatMap(([name, entry]) => (entry.campaign === id ? [[entry.index, name] as const] : [])),
  )
}

/**
 * Marks the ended campaigns whose results the record has in full, so that they may be deleted. Their results are synced first.
 * @param changes the results that differ from the record, by name. The agent may have the only good copy of those.
 * @param listed the campaigns as they were when the folder was last compared with them. Default: as they are now.
 */
export async function confirmFetched(
  client: ResultSource,
  record: RunRecord,
  changes: ReadonlyMap<string, string>,
  listed?: readonly CampaignSummaryView[],
): Promise<void> {
  const written = Map.groupBy(
    record.entries.entries().filter(([, { failure }]) => failure !== undefined),
    ([, { campaign }]) => campaign,
  )
  try {
    for (const job of groupJobs(listed ?? (await client.campaigns([...written.keys()])))) {
      if (!job.campaigns.some(({ id }) => written.has(id))) continue
      const isDone = job.succeeded + job.failed === job.tasks
      for (const { id, state, fetched, outcomes, accepted } of job.campaigns) {
        if (fetched || state === 'running') continue
        // A replaced result matters until its replacement has ended.
        const names = written.get(id)?.map(([name]) => name) ?? []
        if (names.length < (isDone ? outcomes.outputs : accepted)) continue
        if (names.some((name) => changes.has(name))) continue
        await record.sync(names)
        await client.annotateCampaign(id, { fetched: true })
      }
    }
  } catch {
    // The user has the results. Without the mark, the agent only keeps them longer.
  }
}
