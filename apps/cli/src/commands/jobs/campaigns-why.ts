import { type ControlClient, groupJobs, type QueuedJob, selectJobs } from '@askee/client'
import { describeWaits, formatTaskFailure, withFlags } from '@askee/jobs'
import type { Command } from 'commander'
import { extractAgentOptions, withNpxPrefix } from '../../terminal/hints.ts'
import { escapeTerminalText, printJson, printNote, printToStdout } from '../../terminal/output.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { JOBS_HELP } from './job-selection.ts'
import { formatLostBlocks, formatUnsentTasks, shortId } from './waiting.ts'

/** @internal */
export function createJobsWhyCommand(): Command {
  return createClientCommand('why')
    .description('explain what the open tasks of jobs wait for, why computers are idle, and what would help')
    .argument('[job...]', `${JOBS_HELP} (default: all that have not ended)`)
    .action(async (words: string[], options: ClientOptions) => {
      const client = createClient(options)
      const all = await client.campaigns()
      const jobs =
        words.length > 0
          ? selectJobs(all, words, 'running', printNote)
          : groupJobs(all).filter(({ running, state }) => running.length > 0 || state === 'unsent')
      if (options.json === true) {
        const views = []
        for (const { id } of jobs) views.push({ job: id, ...(await client.jobWaits(id)) })
        return printJson(views)
      }
      if (jobs.length === 0) printToStdout('no job is running')
      for (const job of jobs) printToStdout(withNpxPrefix(await explain(client, job)))
    })
}

async function explain(client: ControlClient, job: QueuedJob): Promise<string> {
  if (job.state === 'unsent') return formatUnsentTasks(job)
  const waits = await client.jobWaits(job.id)
  const title = `${shortId(job.id)} (${escapeTerminalText(job.title)})`
  const failure = job.campaigns.findLast((campaign) => campaign.failure)?.failure
  const failed = failure ? [`A task failed at a volunteer: ${formatTaskFailure(failure)}`] : []
  if (waits.tasks.length === 0) return [`${title} has no open task`, ...failed].join('\n')
  const names = new Map<string, readonly (string | null)[] | undefined>()
  for (const { campaign } of waits.tasks.flatMap(({ examples }) => examples))
    if (!names.has(campaign)) names.set(campaign, (await client.taskNames(campaign)).names)
  return [
    `${title} has:`,
    withFlags(
      describeWaits(shortId(job.id), waits, {
        agentOptions: extractAgentOptions(process.argv),
        nameOf: ({ campaign, index }) => names.get(campaign)?.[index] ?? `${index}`,
      }),
    ),
    ...(waits.problems?.some(({ code }) => code === failure?.code) ? [] : failed),
    ...(job.running.some(({ lostBlocks }) => lostBlocks) ? [formatLostBlocks(job.id)] : []),
  ].join('\n')
}
