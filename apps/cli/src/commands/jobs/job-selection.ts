import { JOB_STATES, type QueuedJob } from '@askee/client'
import { systemClock } from '@askee/core'
import { formatLocalTime, parseDuration } from '@askee/core/text'
import { type Command, InvalidArgumentError, Option } from 'commander'

export const JOBS_HELP = 'their names, their ids, or prefixes of the ids'

export interface JobFilters {
  readonly state?: readonly QueuedJob['state'][]
  readonly owner?: string
  readonly since?: number
  readonly olderThan?: number
}

export function addJobFilters(command: Command): Command {
  const parse = command.name() === 'delete' ? parseUnambiguousMoment : parseMoment
  return command
    .addOption(new Option('--state <state...>', 'only jobs in these states').choices(JOB_STATES))
    .option('--owner <account>', 'only jobs that this account submitted')
    .option('--since <time>', 'only jobs submitted since a date or within a time: 2026-03-01, 7d', parse)
    .option('--older-than <time>', 'only jobs that ended before a date or longer ago: 2026-03-01, 30d', parse)
}

export function matchesFilters(job: QueuedJob, { state, owner, since = 0, olderThan }: JobFilters): boolean {
  const isOld = (before: number): boolean =>
    job.running.length === 0 && job.campaigns.every(({ ended, submitted }) => (ended ?? submitted) <= before)
  return (
    (state?.includes(job.state) ?? true) &&
    (owner === undefined || job.labels.owner === owner) &&
    job.submitted >= since &&
    (olderThan === undefined || isOld(olderThan))
  )
}

/** Refuses a lone `m`, which other programs read as months. */
function parseUnambiguousMoment(text: string): number {
  if (!/^[^hs]*m[^ihs]*$/i.test(text) || parseDuration(text) === 0) return parseMoment(text)
  throw new InvalidArgumentError('m could mean minutes or months: write minutes as 5min, and a month as 30d')
}

/** Parses a local date, or a duration that is counted back from now. */
function parseMoment(text: string): number {
  const date = new Date(`${text}T00:00`).getTime()
  if (formatLocalTime(date).startsWith(`${text} `) && !Number.isNaN(date)) return date
  const age = parseDuration(text)
  if (age > 0 || /^0[dhms]$/.test(text)) return systemClock.now() - age
  throw new InvalidArgumentError('expected a date such as 2026-03-01, or a time such as 12h or 30d')
}
