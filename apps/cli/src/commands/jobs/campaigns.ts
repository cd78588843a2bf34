import { sep } from 'node:path'
import {
  type CampaignScheduleView,
  type CampaignSummaryView,
  groupJobs,
  mergeTransfers,
  type QueuedJob,
  selectJobs,
} from '@askee/client'
import { AskeeError, errorCode } from '@askee/core'
import { formatDuration, formatLocalTime } from '@askee/core/text'
import { HOUR, MINUTE, SECOND } from '@askee/core/units'
import { formatLostWork, formatWhyHint, listObstacleNotices, withFlags } from '@askee/jobs'
import { Command } from 'commander'
import { EXIT_CODES, usageError } from '../../exit.ts'
import { formatCount } from '../../terminal/count.ts'
import { tailorTo } from '../../terminal/details.ts'
import { extractAgentOptions, printNpxHint, withNpxPrefix } from '../../terminal/hints.ts'
import { escapeTerminalText, printJson, printResult, printToStdout } from '../../terminal/output.ts'
import { alignRight, formatTable } from '../../terminal/table.ts'
import { formatTransfer } from '../../terminal/transfers.ts'
import { formatTaskFailure } from '../../terminal/traps.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { PRIORITY_HELP, parsePriority } from './campaign-options.ts'
import { createWaitingCommand } from './campaigns-waiting.ts'
import { createJobsWhyCommand } from './campaigns-why.ts'
import { addJobFilters, JOBS_HELP, type JobFilters, matchesFilters } from './job-selection.ts'
import { printCampaign } from './results.ts'
import { createStoryCommand } from './story.ts'
import { formatHold, formatLostBlocks, formatUnsentTasks, STALL_LABELS, shortId } from './waiting.ts'

export function createCampaignsCommand(): Command {
  const hold = createClientCommand('hold')
    .description('start no more tasks of jobs until they are released; begun tasks finish')
    .argument('<job...>', JOBS_HELP)
    .action((jobs: string[], options: ClientOptions) => schedule(jobs, { held: true }, options))
  const release = createClientCommand('release')
    .description('let held jobs continue')
    .argument('<job...>', JOBS_HELP)
    .action((jobs: string[], options: ClientOptions) => schedule(jobs, { held: false }, options))
  const prioritize = createClientCommand('priority')
    .description('change the priority of jobs')
    .usage('[options] <job...> <number>')
    .argument('<job>', 'its name, its id, or a prefix of the id')
    .argument('<number...>', `after any further jobs: ${PRIORITY_HELP}`)
    .action((job: string, rest: string[], options: ClientOptions) =>
      schedule([job, ...rest.slice(0, -1)], { priority: readPriority(rest.at(-1) ?? '') }, options),
    )
  const listing = createClientCommand('list')
    .description('list the running jobs by priority, then the held and the ended ones')
    .argument('[job...]', JOBS_HELP)
    .action(list)
  const cancelling = createClientCommand('cancel')
    .description('end jobs now: volunteers stop, accepted results stay')
    .argument('<job...>', JOBS_HELP)
    .option('--reason <text>', 'kept with the job on this computer, never sent', 'no longer wanted')
    .option('--only', 'end only the parts with these ids, not the rest of their jobs')
    .action(cancel)
  const deleting = createClientCommand('delete')
    .description('delete ended jobs from the agent to free their space; output folders stay')
    .argument('[job...]', JOBS_HELP)
    .option('--force', 'also delete results that were never fetched')
    .action(deleteJobs)
  return new Command('jobs')
    .description('show the queue of your jobs (default), or hold, release, prioritize, cancel or delete some')
    .addCommand(addJobFilters(listing), { isDefault: true })
    .addCommand(createJobsWhyCommand())
    .addCommand(createWaitingCommand())
    .addCommand(createStoryCommand())
    .addCommand(hold)
    .addCommand(release)
    .addCommand(prioritize)
    .addCommand(cancelling)
    .addCommand(addJobFilters(deleting))
}

function readPriority(text: string): number {
  try {
    return parsePriority(text)
  } catch (error) {
    throw usageError(`the last argument is the priority: ${(error as Error).message}`)
  }
}

async function list(words: readonly string[], options: ClientOptions & JobFilters): Promise<void> {
  const all = await createClient(options).campaigns()
  const jobs = (words.length > 0 ? selectJobs(all, words, 'all') : groupJobs(all)).filter((job) =>
    matchesFilters(job, options),
  )
  const chosen = new Set(jobs.flatMap((job) => job.campaigns))
  const campaigns = all.filter((campaign) => chosen.has(campaign))
  if (options.json === true) return printJson(campaigns)
  if (jobs.length === 0)
    return printToStdout(all.length === 0 ? tailorTo('stdout', 'no campaigns yet') : 'no job matches')
  printToStdout(formatCampaignTable(campaigns))
  for (const line of new Set(jobs.flatMap(listProblems))) printNpxHint(line)
}

function listProblems(job: QueuedJob): string[] {
  const { id, running, state } = job
  if (state === 'unsent') return [formatUnsentTasks(job)]
  const transfers = mergeTransfers(running).map((one) => `${shortId(id)} is ${formatTransfer(one)}`)
  const agentOptions = extractAgentOptions(process.argv)
  const obstacles = running.flatMap((campaign) => listObstacleNotices(campaign, agentOptions))
  return running
    .flatMap(({ held, stalled, failure, lost, lostBlocks }) => [
      lostBlocks && formatLostBlocks(id),
      held ? formatHold(id) : stalled && formatWhyHint(id, agentOptions),
      failure && `${shortId(id)} has a failed task: ${formatTaskFailure(failure)}`,
      ...formatLostWork(lost).map((line) => `${shortId(id)}: ${line}`),
    ])
    .filter((line) => typeof line === 'string')
    .concat(
      obstacles.map(({ phrase }) => withFlags(phrase)),
      transfers,
    )
}

/**
 * Applies a change to each job's campaigns, any of which may have ended.
 * @throws AskeeError `compute/over`, after all other jobs were changed, if a job had nothing left to change
 */
async function changeJobs<Job extends QueuedJob, T>(
  jobs: readonly Job[],
  change: (job: Job) => Promise<T>[],
  report: (job: Job, changed: T[]) => void | Promise<void>,
): Promise<void> {
  const ended: string[] = []
  for (const job of jobs) {
    const changed: T[] = []
    for (const result of await Promise.allSettled(change(job))) {
      if (result.status === 'fulfilled') changed.push(result.value)
      else if (errorCode(result.reason) !== 'compute/over') throw result.reason
    }
    if (changed.length === 0) ended.push(shortId(job.id))
    else await report(job, changed)
  }
  if (ended.length > 0) throw new AskeeError('compute/over', `${ended.join(', ')} had ended already`)
}

async function schedule(
  words: readonly string[],
  change: CampaignScheduleView,
  options: ClientOptions,
): Promise<void> {
  const client = createClient(options)
  const all: CampaignSummaryView[] = []
  await changeJobs(
    selectJobs(await client.campaigns(), words, 'running'),
    ({ running }) => running.map(({ id }) => client.scheduleCampaign(id, change)),
    ({ id }, changed) => {
      const { held, priority = 0 } = changed[0] ?? {}
      if (options.json === true) all.push(...changed)
      else if (change.held) printToStdout(withNpxPrefix(formatHold(id)))
      else printToStdout(`${shortId(id)} is ${held ? 'held' : 'running'}, with priority ${priority}`)
    },
  )
  if (options.json === true) printJson(all)
}

async function cancel(
  words: readonly string[],
  options: ClientOptions & { reason: string; only?: boolean },
): Promise<void> {
  const client = createClient(options)
  await changeJobs(
    selectJobs(await client.campaigns(), words, 'running'),
    // Cancelling a cancelled campaign succeeds, so the command is safe to repeat.
    ({ named, running, campaigns }) =>
      (options.only ? named : running.length > 0 ? running : campaigns.slice(-1)).map(({ id }) =>
        client.cancelled(id, options.reason),
      ),
    async ({ id, named }, views) => {
      if (options.json === true) {
        for (const one of named) await printCampaign(client, await client.overview(one.id))
        return
      }
      for (const { id: campaign, tasks } of views) {
        const accepted = tasks.filter(({ state }) => state === 'accepted').length
        const kept =
          accepted === 0
            ? ''
            : `; ${accepted} accepted: ${withNpxPrefix(`askee results ${shortId(id)}${extractAgentOptions(process.argv)}`)}`
        printToStdout(
          tailorTo(
            'stdout',
            `cancelled (campaign ${campaign}), ${tasks.length - accepted} of ${formatCount(tasks.length, 'task')} without a result${kept}`,
          ),
        )
      }
    },
  )
}

async function deleteJobs(
  words: readonly string[],
  options: ClientOptions & JobFilters & { force?: boolean },
): Promise<void> {
  const { force = false, state, owner, since, olderThan } = options
  if (words.length === 0 && (state ?? owner ?? since ?? olderThan) === undefined)
    throw usageError('name the jobs to delete, or select them with a filter such as --older-than 30d')
  const client = createClient(options)
  const before = await client.status(undefined, 0)
  const all = await client.campaigns()
  const jobs = (words.length > 0 ? selectJobs(all, words, 'none') : groupJobs(all)).filter((job) =>
    matchesFilters(job, options),
  )
  const { deleted = [], kept = [] } = Object.groupBy(jobs, (job) =>
    job.running.length === 0 && (force || job.isFetched) ? 'deleted' : 'kept',
  )
  if (deleted.length > 0)
    await client.deleteCampaigns({ ids: deleted.flatMap((job) => job.campaigns.map(({ id }) => id)), force })
  for (const { id, running, campaigns } of kept) {
    const hasReplaced = campaigns.some((one) => !one.fetched && one.accepted !== one.outcomes.outputs)
    const target = `${shortId(id)}${extractAgentOptions(process.argv)}`
    printNpxHint(
      running.length > 0
        ? `kept ${shortId(id)}: it has not ended. To end it: askee jobs cancel ${target}`
        : `kept ${shortId(id)}: its results were not fetched. Add --force, or fetch them: askee results ${target} --output-dir FOLDER${hasReplaced ? ' --replaced' : ''}`,
    )
  }
  const freedBytes = Math.max(0, before.storage.bytes - (await client.status(undefined, 0)).storage.bytes)
  printResult(
    options,
    { deleted: deleted.map(({ id }) => id), kept: kept.map(({ id }) => id), freedBytes },
    `deleted ${formatCount(deleted.length, 'job')}, which freed ${(freedBytes / 1e6).toFixed(1)} MB`,
  )
  if (words.length > 0 && kept.length > 0) process.exitCode = EXIT_CODES.failure
}

/** Formats the queue, with one row for each job. Jobs of equal rank keep their order. */
export function formatCampaignTable(campaigns: readonly CampaignSummaryView[]): string {
  const { queued = [], ended = [] } = Object.groupBy(groupJobs(campaigns), ({ running }) =>
    running.length > 0 ? 'queued' : 'ended',
  )
  queued.sort((a, b) => Number(a.state === 'held') - Number(b.state === 'held') || b.priority - a.priority)
  const rows = [...queued, ...ended].map((job) => {
    const { labels, stalled, timeLeftMs, cancelled } = job
    const estimate = timeLeftMs === undefined ? '' : formatEstimate(timeLeftMs)
    return [
      shortId(job.id),
      job.state,
      formatLocalTime(job.submitted),
      labels.owner ?? '',
      `${job.succeeded} of ${job.tasks}`,
      String(job.failed),
      stalled === undefined ? estimate : STALL_LABELS[stalled],
      String(job.priority),
      labels.program ?? '',
      shortenPath(labels.outputDir ?? ''),
      `${job.title}${cancelled === null ? '' : ` (cancelled: ${cancelled})`}`,
    ].map(escapeTerminalText)
  })
  const numbers = ['succeeded', 'failed', 'time left', 'priority'].map(alignRight)
  return formatTable(['job', 'state', 'submitted', 'owner', ...numbers, 'program', 'output', 'name'], rows)
}

/** Formats a duration with no more precision than an estimate has. */
function formatEstimate(duration: number): string {
  const unit = [HOUR, MINUTE].find((length) => duration >= 3 * length) ?? 10 * SECOND
  return formatDuration(Math.max(1, Math.round(duration / unit)) * unit)
}

/** Returns a path below the current folder as a relative one. */
function shortenPath(path: string): string {
  const prefix = `${process.cwd()}${sep}`
  return path.startsWith(prefix) ? path.slice(prefix.length) : path
}
