import type { CampaignProgressView, FailureGroupView, JobTaskState, JobTaskView } from '@askee/client'
import type { Digest } from '@askee/core'
import type { CampaignOverview, TaskOverview } from '@askee/requester'

/** How many of a campaign's first tasks can show their answers in a list. */
const MAX_ANSWERS = 1000
const TRAP_CAUSES: Readonly<Record<string, Failure['cause']>> = {
  'out-of-fuel': 'time',
  'output-too-large': 'output',
}

type Failure = Pick<FailureGroupView, 'cause' | 'code' | 'cpuTimeMs'> & {
  readonly stderr?: string | undefined
}

/** What only a few tasks have. */
interface Details extends Pick<JobTaskView, 'provisional' | 'corrected' | 'withdrawn' | 'hasOutput'> {
  /** The latest failure. A task that is still open may yet succeed. */
  readonly failure: Failure | undefined
}

/** A campaign's names by task index. A task without one was sent again in a later campaign. */
export type NamesByIndex = Readonly<Record<number, string | null>>

/** What a job's page needs of a campaign's tasks, by index, and small enough to cache. */
export interface TaskTable {
  /** Null for a task that was sent again. */
  readonly states: readonly (JobTaskState | null)[]
  readonly cpuTimesMs: Float64Array
  readonly details: ReadonlyMap<number, Details>
  readonly firstOutputs: readonly (Digest | undefined)[]
}

export function tabulateTasks(
  tasks: CampaignOverview['tasks'],
  errors: CampaignProgressView['errors'],
  names: NamesByIndex | undefined,
): TaskTable {
  const errorOf = new Map(errors.map((error) => [error.index, error]))
  const cpuTimesMs = new Float64Array(tasks.length)
  const details = new Map<number, Details>()
  const states = tasks.map((task, index): JobTaskState | null => {
    if (names !== undefined && typeof names[index] !== 'string') return null
    const { state, provisional, corrected, withdrawn } = task
    const failure = failureOf(task, errorOf.get(index))
    cpuTimesMs[index] = task.cpuTimeMs ?? task.progress?.cpuTimeMs ?? 0
    if (failure || provisional || corrected || withdrawn)
      details.set(index, { failure, provisional, corrected, withdrawn, hasOutput: state === 'accepted' })
    if (task.answered) return 'answered'
    return failure && (state === 'accepted' || state === 'undecidable') ? 'failed' : state
  })
  const firstOutputs = tasks.slice(0, MAX_ANSWERS).map(({ result }) => result?.output)
  return { states, cpuTimesMs, details, firstOutputs }
}

function failureOf(
  { result, failure, cpuTimeMs, rejections }: TaskOverview,
  error: CampaignProgressView['errors'][number] | undefined,
): Failure | undefined {
  if (rejections?.[0]) return { cause: 'rejected', code: rejections[0].reason }
  if (error === undefined) return failure
  const { exitCode, stderr } = error
  if (!result?.trap) return { cause: 'exit', code: String(exitCode), stderr }
  return { cause: TRAP_CAUSES[result.trap] ?? 'trap', code: result.trap, cpuTimeMs, stderr }
}
