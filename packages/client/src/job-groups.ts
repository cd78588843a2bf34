import type { CampaignSummaryView } from './api/campaigns.ts'
import type { JobLabelsView, StallCauseView } from './api/queue.ts'

export const JOB_STATES = [
  'running',
  'held',
  'finished',
  'failed',
  'undecided',
  'cancelled',
  'expired',
  'unsent',
] as const

/** A job in the queue: the campaigns that share a `job.id`, with each task counted once. */
export interface QueuedJob {
  readonly id: string
  /** Oldest first. */
  readonly campaigns: readonly CampaignSummaryView[]
  readonly running: readonly CampaignSummaryView[]
  readonly labels: JobLabelsView
  readonly title: string
  /** `failed`: it ran to its end, and some task failed. `undecided`: it ended without any result. `unsent`: only a part was sent. */
  readonly state: (typeof JOB_STATES)[number]
  readonly cancelled: string | null
  readonly priority: number
  readonly submitted: number
  readonly tasks: number
  readonly succeeded: number
  readonly failed: number
  readonly isFetched: boolean
  /** Set if none of the running campaigns can advance. */
  readonly stalled: StallCauseView | undefined
  readonly timeLeftMs: number | undefined
}

/** @param campaigns newest first, as the agent lists them. The jobs are in the order of their latest campaigns */
export function groupJobs(campaigns: readonly CampaignSummaryView[]): QueuedJob[] {
  const groups = new Map<string, CampaignSummaryView[]>()
  for (const campaign of campaigns) {
    const id = campaign.job?.id ?? campaign.id
    const group = groups.get(id) ?? []
    group.push(campaign)
    groups.set(id, group)
  }
  return [...groups].map(([id, group]) => toJob(id, group.reverse()))
}

export function findJobOfCampaign(
  campaigns: readonly CampaignSummaryView[],
  id: string,
): QueuedJob | undefined {
  return groupJobs(campaigns).find((job) => job.campaigns.some((campaign) => campaign.id === id))
}

/** What every entrance calls a job, given its last campaign. */
export function titleOf({ job, purpose }: Pick<CampaignSummaryView, 'job' | 'purpose'>): string {
  return job?.name ?? job?.program ?? purpose
}

function toJob(id: string, campaigns: readonly CampaignSummaryView[]): QueuedJob {
  const last = campaigns[campaigns.length - 1] as CampaignSummaryView
  const running = campaigns.filter(({ state }) => state === 'running')
  const unsent = last.job?.unsent ?? 0
  const sum = (field: 'tasks' | 'succeeded' | 'failed'): number =>
    campaigns.reduce((total, campaign) => total + campaign.outcomes[field], 0)
  const [tasks, succeeded, failed] = [sum('tasks') + unsent, sum('succeeded'), sum('failed')]
  // A cancellation no longer matters once later campaigns have taken over its unfinished tasks.
  const decisive =
    running[0] ??
    campaigns.find((one) => one.state !== 'finished' && one.outcomes.outputs < one.outcomes.tasks) ??
    last
  let state: QueuedJob['state'] = decisive.state
  if (state === 'running' && running.every(({ held }) => held)) state = 'held'
  else if (state === 'finished' && unsent > 0) state = 'unsent'
  else if (state === 'finished' && failed > 0) state = 'failed'
  else if (state === 'finished' && succeeded === 0) state = 'undecided'
  return {
    id,
    campaigns,
    running,
    labels: last.job ?? {},
    title: titleOf(last),
    state,
    cancelled: decisive.cancelled,
    priority: (running[0] ?? last).priority ?? 0,
    submitted: (campaigns[0] ?? last).submitted,
    tasks,
    succeeded,
    failed,
    isFetched: campaigns.every((one) => one.fetched || one.accepted === 0),
    stalled: running.every(({ stalled }) => stalled) ? running[0]?.stalled : undefined,
    timeLeftMs: estimateTimeLeft(running),
  }
}

/** The campaigns share their volunteers, so the open tasks of all are divided by the sum of their rates. */
function estimateTimeLeft(running: readonly CampaignSummaryView[]): number | undefined {
  let [open, rate] = [0, 0]
  for (const { tasks, accepted, undecided, timeLeftMs } of running) {
    open += tasks - accepted - undecided
    if (timeLeftMs) rate += (tasks - accepted - undecided) / timeLeftMs
  }
  return rate > 0 ? open / rate : undefined
}
