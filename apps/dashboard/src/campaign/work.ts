import {
  type CampaignProgressView,
  type CompactCampaignView,
  type ControlClient,
  estimateRemainingTime,
  findJobOfCampaign,
  mergeThroughput,
  type TaskFailureView,
  type TaskStatusView,
} from '@askee/client'

type TaskError = CampaignProgressView['errors'][number]
type Campaign = CompactCampaignView & CampaignProgressView

export const TASK_STATES = ['accepted', 'running', 'pending', 'failed', 'undecidable'] as const
export type TaskState = (typeof TASK_STATES)[number]

export interface TaskFailure {
  readonly cause: TaskFailureView['cause'] | 'output' | 'trap' | 'exit'
  /** The error code, the trap or the exit code. */
  readonly code: string
  readonly cpuTimeMs?: number | undefined
  readonly stderr?: string | undefined
}

export interface Task extends Pick<TaskStatusView, 'provisional' | 'answered' | 'corrected' | 'withdrawn'> {
  readonly campaign: string
  readonly index: number
  /** The name of the task's result file. Only the tasks of a job have one. */
  readonly name: string | undefined
  readonly state: TaskState
  readonly hasOutput: boolean
  /** The task's latest failure. A task that is still pending or running may yet succeed. */
  readonly failure: TaskFailure | undefined
  readonly cpuTimeMs: number | undefined
}

/** The progress of one campaign, or of all campaigns of a job. */
export interface CampaignsWithTasks {
  /** The campaigns, oldest first. */
  readonly campaigns: readonly Campaign[]
  readonly tasks: readonly Task[]
}

const TRAP_CAUSES: Readonly<Record<string, TaskFailure['cause']>> = {
  'out-of-fuel': 'time',
  'output-too-large': 'output',
}

/**
 * Fetches the given campaigns and merges their tasks.
 * @param names a job's result names, by campaign and task index. A task without a name is left out, because it was resubmitted
 * in a later campaign
 */
export async function loadCampaignsWithTasks(
  agent: Pick<ControlClient, 'compactCampaign' | 'campaignProgress'>,
  ids: readonly string[],
  names?: Readonly<Record<string, Readonly<Record<string, string>>>>,
): Promise<CampaignsWithTasks> {
  const campaigns: Campaign[] = []
  // The campaign comes first, so that the errors cover all of its results.
  for (const id of ids)
    campaigns.push({ ...(await agent.compactCampaign(id)), ...(await agent.campaignProgress(id)) })
  const tasks = campaigns.flatMap(({ id, tasks, errors }) => {
    const errorOf = new Map(errors.map((error) => [error.index, error]))
    return tasks.statusIndexes.map((status, index) => {
      const task = {
        ...(tasks.statuses[status] as TaskStatusView),
        campaign: id,
        index,
        cpuTimeMs: tasks.cpuTimesMs[index] || undefined,
      }
      return taskOf(task, errorOf.get(index), names?.[id]?.[index])
    })
  })
  return { campaigns, tasks: tasks.filter(({ name }) => names === undefined || name !== undefined) }
}

/** Fetches all campaigns of the job that a campaign belongs to. */
export async function loadJobOfCampaign(agent: ControlClient, id: string): Promise<CampaignsWithTasks> {
  const campaigns = findJobOfCampaign(await agent.campaigns(), id)?.campaigns ?? [{ id }]
  const ids = campaigns.map((campaign) => campaign.id)
  const names: Record<string, Record<string, string>> = {}
  for (const one of ids) {
    const own = (await agent.taskNames(one)).names
    if (own === undefined) return loadCampaignsWithTasks(agent, ids)
    names[one] = Object.fromEntries(own.flatMap((name, index) => (name === null ? [] : [[index, name]])))
  }
  return loadCampaignsWithTasks(agent, ids, names)
}

function taskOf(
  task: TaskStatusView & Pick<Task, 'campaign' | 'index' | 'cpuTimeMs'>,
  error: TaskError | undefined,
  name: string | undefined,
): Task {
  const { trap, cpuTimeMs } = task
  let failure: TaskFailure | undefined = task.failure
  if (trap !== null)
    failure = { cause: TRAP_CAUSES[trap] ?? 'trap', code: trap, cpuTimeMs, stderr: error?.stderr }
  else if (error !== undefined)
    failure = { cause: 'exit', code: String(error.exitCode), stderr: error.stderr }
  const isDecided = task.state === 'accepted' || task.state === 'undecidable'
  return {
    ...task,
    name,
    failure,
    hasOutput: task.state === 'accepted',
    state: isDecided && failure ? 'failed' : task.state,
  }
}

export function mayResultsStillChange({ campaigns }: CampaignsWithTasks): boolean {
  return campaigns.some(({ state, isComplete }) => state === 'running' || !isComplete)
}

export function countTasksInStates({ tasks }: CampaignsWithTasks, ...states: TaskState[]): number {
  return tasks.filter(({ state }) => states.includes(state)).length
}

/** The campaign that represents a job in the UI: the first running one, or else the last. */
export function selectRepresentativeCampaign({ campaigns }: CampaignsWithTasks): Campaign | undefined {
  return campaigns.find(({ state }) => state === 'running') ?? campaigns[campaigns.length - 1]
}

/**
 * Counts the results in each time interval since the first submission. The intervals reach until now, or until the last result
 * if all campaigns have ended.
 */
export function countResultsPerInterval(
  { campaigns }: CampaignsWithTasks,
  now: number,
): { bucketMs: number; bars: { at: number; results: number }[] } {
  const start = Math.min(...campaigns.map(({ submitted }) => submitted))
  const covering = campaigns.some(({ state }) => state === 'running') ? [start, now] : [start]
  const throughputs = campaigns.map(({ throughput }) => throughput)
  const { bucketMs, buckets } = mergeThroughput(throughputs, covering)
  const results = new Map(buckets)
  const times = [...covering, ...results.keys()]
  const first = Math.floor(Math.min(...times) / bucketMs)
  const length = buckets.length === 0 ? 0 : Math.floor(Math.max(...times) / bucketMs) - first + 1
  const bars = Array.from({ length }, (_, i) => (first + i) * bucketMs)
  return { bucketMs, bars: bars.map((at) => ({ at, results: results.get(at) ?? 0 })) }
}

/** Estimates the remaining time of all campaigns together. Returns undefined before the first result. */
export function estimateTimeLeft(work: CampaignsWithTasks, now: number): number | undefined {
  const open = countTasksInStates(work, 'running', 'pending')
  const start = Math.min(...work.campaigns.map(({ submitted }) => submitted))
  const done = countTasksInStates(work, 'accepted', 'failed')
  const series = work.campaigns.map(({ throughput }) => throughput)
  return estimateRemainingTime(series, { start, done, open }, now)
}

/**
 * The invitation with which more volunteers can join a campaign: only one with its purpose covers it. An invitation for own
 * computers is never offered, because whoever joins with it decides results alone.
 */
export function findVolunteerInvitation<
  T extends { purpose: string; private?: { own: boolean } | undefined },
>(invitations: readonly T[], purpose: string): T | undefined {
  return invitations.find((one) => one.purpose === purpose && !one.private?.own)
}
