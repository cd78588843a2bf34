import { AskeeError } from '@askee/core'
import { formatLocalTime } from '@askee/core/text'
import type { CampaignSummaryView } from './api/campaigns.ts'
import { groupJobs, type QueuedJob } from './job-groups.ts'

/** A shorter prefix of an id is probably a typo. */
const MIN_PREFIX_LENGTH = 4
const MAX_LISTED = 5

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
        .map(({ id, state, submitted }) => `${id.slice(0, 12)} (${state}, ${formatLocalTime(submitted)})`)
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
  // The oldest job wins a tie. In 0.7.0, a later one without a time has only the calls that an executor sent again.
  const [latest, ...older] = namesakes.toSorted(
    (a, b) => lastRunOf(b) - lastRunOf(a) || a.submitted - b.submitted,
  ) as [QueuedJob, ...QueuedJob[]]
  const listed = older.slice(0, MAX_LISTED).map(({ id }) => id.slice(0, 12))
  notify(
    `${namesakes.length} jobs of one script have this name. Using ${latest.id.slice(0, 12)}, from its last run. For an earlier run, give an id: ${listed.join(', ')}`,
  )
  return [latest]
}
