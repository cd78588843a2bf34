import { type CampaignSummaryView, groupJobs, JOB_STATES, type QueuedJob } from '@askee/client'
import { AskeeError, systemClock } from '@askee/core'
import { parseDuration } from '@askee/core/text'
import { type Command, InvalidArgumentError, Option } from 'commander'
import { formatLocalTime } from '../../terminal/time.ts'
import { shortId } from './waiting.ts'

/** A shorter prefix of an id is probably a typo. */
const MIN_PREFIX_LENGTH = 4
const MAX_LISTED = 5

export const JOBS_HELP = 'their names, their ids, or prefixes of the ids'

export interface SelectedJob extends QueuedJob {
  /** The campaigns whose ids the user gave, or all of them if the user gave the job's name. */
  readonly named: readonly CampaignSummaryView[]
}

/**
 * Resolves names and ids, so that a mistake in one is found before any job is changed. Each job is returned once.
 * @param namesakes what a name of several jobs selects: `all`, the only `running` one, or `none`, which is an error
 * @param notify makes the jobs that one script has sent with overlapping items count as one, that of its last run, and receives
 * the text that names the others. A command that changes or publishes a job omits it, because it must not guess
 * @throws AskeeError `compute/unknown-campaign`, `compute/ambiguous-campaign`
 */
export function selectJobs(
  campaigns: readonly CampaignSummaryView[],
  words: readonly string[],
  namesakes: 'all' | 'running' | 'none',
  notify?: (text: string) => void,
): SelectedJob[] {
  const jobs = groupJobs(campaigns)
  const selected = new Map<string, SelectedJob>()
  for (const word of words) {
    const isPrefix = ({ id }: CampaignSummaryView): boolean =>
      word.length >= MIN_PREFIX_LENGTH && id.startsWith(word)
    const byName = jobs.filter(({ title }) => title === word)
    const running = namesakes === 'running' ? byName.filter((job) => job.running.length > 0) : []
    const matching = running.length > 0 ? running : byName
    const candidates = notify === undefined ? matching : preferLatestRun(matching, notify)
    const found = candidates.length > 0 ? candidates : jobs.filter((job) => job.campaigns.some(isPrefix))
    if (found.length === 0)
      throw new AskeeError(
        'compute/unknown-campaign',
        `no job ${word} is known here; give a job's name, or at least ${MIN_PREFIX_LENGTH} characters of its id (list them: askee jobs)`,
      )
    if (found.length > 1 && namesakes !== 'all') {
      const listed = found
        .slice(0, MAX_LISTED)
        .map(({ id, state, submitted }) => `${shortId(id)} (${state}, ${formatLocalTime(submitted)})`)
      throw new AskeeError(
        'compute/ambiguous-campaign',
        `${found.length} jobs match ${word}. Give an id, such as ${listed.join(', ')}`,
      )
    }
    for (const job of found) {
      const named = job.campaigns.filter(
        (one) => byName.length > 0 || isPrefix(one) || selected.get(job.id)?.named.includes(one),
      )
      selected.set(job.id, { ...job, named })
    }
  }
  return [...selected.values()]
}

/** Reduces the jobs of one series to the one that ran last, and names the others. Unrelated jobs are all returned. */
function preferLatestRun(
  namesakes: readonly QueuedJob[],
  notify: (text: string) => void,
): readonly QueuedJob[] {
  const seriesOf = ({ id, campaigns }: QueuedJob): string =>
    campaigns.find(({ job }) => job?.series)?.job?.series ?? id
  const lastRunOf = ({ campaigns }: QueuedJob): number =>
    campaigns.reduce((last, { job }) => Math.max(last, job?.lastRun ?? 0), 0)
  if (namesakes.length < 2 || new Set(namesakes.map(seriesOf)).size > 1) return namesakes
  // The oldest job wins a tie, because a later one without a time has only the calls that an executor sent again.
  const [latest, ...older] = namesakes.toSorted(
    (a, b) => lastRunOf(b) - lastRunOf(a) || a.submitted - b.submitted,
  ) as [QueuedJob, ...QueuedJob[]]
  const listed = older.slice(0, MAX_LISTED).map(({ id }) => shortId(id))
  notify(
    `${namesakes.length} jobs of one script have this name. Using ${shortId(latest.id)}, from its last run. For an earlier run, give an id: ${listed.join(', ')}`,
  )
  return [latest]
}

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
