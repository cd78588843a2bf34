import { setImmediate } from 'node:timers/promises'
import {
  divideIntoSquares,
  JOB_TASK_STATES,
  type JobTaskState,
  type JobTasksQuery,
  type JobTasksView,
  type JobTaskView,
} from '@askee/client'
import type { CampaignId } from '@askee/core'
import type { JobHost } from '@askee/jobs'
import type { CampaignSummary, Requester } from '@askee/requester'
import { withTransfers } from '../../http/transfer-views.ts'
import { toCampaignOverviewView } from '../../http/views.ts'
import { readAnswer } from './answer.ts'
import { groupFailures } from './failure-groups.ts'
import type { ProgramErrorFinder } from './program-errors.ts'
import { type NamesByIndex, type TaskTable, tabulateTasks } from './task-table.ts'
import type { ThroughputLog } from './throughput.ts'

const MAX_SQUARES = 400
/** A larger campaign is read again only when its summary changes, so a task may be shown as running a few seconds late. */
const MAX_FRESH_TASKS = 10_000
/** The order of a file manager, in which 2 precedes 10. */
const { compare: compareNames } = new Intl.Collator('en', { numeric: true })

interface Part extends TaskTable {
  readonly id: CampaignId
  /** Each task's place in the job's table, if the job has several campaigns and that is known. */
  readonly places: readonly number[] | undefined
  readonly view: Omit<JobTasksView['campaigns'][number], 'throughput'>
  /** The campaign's summary as JSON, if the part may be reused until that changes. */
  readonly version: string | undefined
}
type Position = readonly [part: Part, index: number]
type NameOf = (...position: Position) => string | undefined

/**
 * Describes the tasks of a job.
 * @param campaigns oldest first
 * @param names by campaign, if they are to replace the names that the requester has. They then order the list
 */
type JobTaskReader = (
  campaigns: readonly CampaignSummary[],
  query: JobTasksQuery,
  names?: Readonly<Record<string, NamesByIndex>>,
) => Promise<JobTasksView>

export function createJobTaskReader(
  requester: Pick<Requester, 'overview' | 'taskNames' | 'taskRows' | 'transfers' | 'output' | 'outputSize'>,
  throughput: Pick<ThroughputLog, 'of'>,
  findErrors: ProgramErrorFinder,
  host: Pick<JobHost, 'invitations'>,
): JobTaskReader {
  /** The job that was read last. Reading a settled campaign from the journal can take seconds. */
  let cache = new Map<CampaignId, Part>()

  return async (campaigns, query, names) => {
    const loaded = new Map<CampaignId, NamesByIndex | undefined>()
    const namesOf = (id: CampaignId): NamesByIndex | undefined => {
      if (!loaded.has(id)) loaded.set(id, names ? (names[id] ?? {}) : requester.taskNames(id))
      return loaded.get(id)
    }
    const read = async (summary: CampaignSummary): Promise<Part> => {
      const { id, ended, tasks } = summary
      const isReusable = names === undefined && (ended !== undefined || tasks > MAX_FRESH_TASKS)
      const version = isReusable ? JSON.stringify([summary, campaigns.length > 1]) : undefined
      const cached = cache.get(id)
      if (isReusable && cached !== undefined && cached.version === version) return cached
      // Each large campaign occupies the event loop for a moment.
      await setImmediate()
      const overview = await requester.overview(id)
      const { credit: _credit, accused: _accused, ...view } = toCampaignOverviewView(overview)
      const table = tabulateTasks(overview.tasks, await findErrors(overview), namesOf(id))
      const places = campaigns.length > 1 ? listPlaces(requester, id) : undefined
      return { ...table, id, view, version, places }
    }
    const parts = await Array.fromAsync(campaigns, read)
    cache = new Map(parts.flatMap((part) => (part.version ? [[part.id, part]] : [])))

    const nameOf: NameOf = ({ id }, index) => namesOf(id)?.[index] ?? undefined
    const transfers = requester.transfers()
    const ordered = listPositions(parts)
    const runs = listRuns(ordered)
    const picture = divideIntoSquares(runs, MAX_SQUARES)
    const { matches, positions } = selectTasks(ordered, query, picture.size, names && nameOf)
    const hasEnded = parts.every(({ view }) => view.state !== 'running')
    const describe = async ([part, index]: Position): Promise<JobTaskView> => {
      const state = part.states[index] as JobTaskState
      const { failure: _, ...details } = part.details.get(index) ?? {}
      const output = hasEnded && state === 'accepted' ? part.firstOutputs[index] : undefined
      return {
        campaign: part.id,
        index,
        name: nameOf(part, index),
        state,
        hasOutput: state === 'accepted',
        cpuTimeMs: part.cpuTimesMs[index] || undefined,
        answer: output && (await readAnswer(requester, part.id, output, part.view.job?.format)),
        ...details,
      }
    }
    return {
      campaigns: parts.map(({ id, view }) => ({
        ...withTransfers({ ...view, id }, transfers),
        throughput: throughput.of(id),
      })),
      counts: countTasks(parts, runs),
      picture,
      failures: await groupFailures(parts, nameOf, host),
      tasks: await Array.fromAsync(positions, describe),
      matches,
    }
  }
}

/** Python sends no rows, but names its tasks by their positions. */
function listPlaces(
  requester: Pick<Requester, 'taskNames' | 'taskRows'>,
  id: CampaignId,
): number[] | undefined {
  const places =
    requester.taskRows(id)?.rows.map(({ position }) => position) ?? requester.taskNames(id)?.map(Number)
  return places?.every(Number.isInteger) ? places : undefined
}

/** The tasks that were not replaced, in the order of the job's table. */
function listPositions(parts: readonly Part[]): Position[] {
  const list = (part: Part): Position[] =>
    part.states.flatMap((state, index) => (state === null ? [] : [[part, index] as const]))
  if (!parts.every(({ places }) => places)) return parts.flatMap(list)
  const placeOf = ([part, index]: Position): number => part.places?.[index] ?? 0
  return parts
    .toReversed()
    .flatMap(list)
    .sort((a, b) => placeOf(a) - placeOf(b))
}

/** Consecutive tasks with the same state, as `[state, count]`. */
function listRuns(ordered: readonly Position[]): [JobTaskState, number][] {
  const runs: [JobTaskState, number][] = []
  for (const [{ states }, index] of ordered) {
    const [state, last] = [states[index] as JobTaskState, runs.at(-1)]
    if (last?.[0] === state) last[1]++
    else runs.push([state, 1])
  }
  return runs
}

function countTasks(parts: readonly Part[], runs: readonly [JobTaskState, number][]): JobTasksView['counts'] {
  const states = Object.fromEntries(JOB_TASK_STATES.map((state) => [state, 0])) as Record<
    JobTaskState,
    number
  >
  const counts = { ...states, all: 0, provisional: 0, outputs: 0 }
  for (const [state, count] of runs) {
    counts[state] += count
    counts.all += count
  }
  counts.outputs = counts.accepted
  for (const { details } of parts) {
    for (const { provisional, failure, hasOutput } of details.values()) {
      if (provisional) counts.provisional++
      if (failure && hasOutput) counts.outputs++
    }
  }
  return counts
}

/** Failed tasks come first. @param nameOf sorts the tasks by name, unless there are too many to sort for each request */
function selectTasks(
  ordered: readonly Position[],
  { filter, square, limit }: JobTasksQuery,
  squareSize: number,
  nameOf: NameOf | undefined,
): { matches: number; positions: Position[] } {
  const [failed, others]: [Position[], Position[]] = [[], []]
  let matches = 0
  const candidates =
    square === undefined ? ordered : ordered.slice(square * squareSize, (square + 1) * squareSize)
  for (const [part, index] of candidates) {
    const state = part.states[index]
    const details = filter === 'corrected' ? part.details.get(index) : undefined
    if (filter !== undefined && filter !== state && !details?.corrected && !details?.withdrawn) continue
    matches++
    const list = state === 'failed' ? failed : others
    if (list.length < limit || (nameOf && matches <= MAX_FRESH_TASKS)) list.push([part, index])
  }
  if (nameOf && matches <= MAX_FRESH_TASKS)
    for (const list of [failed, others])
      list.sort((a, b) => compareNames(nameOf(...a) ?? '', nameOf(...b) ?? ''))
  return { matches, positions: [...failed, ...others].slice(0, limit) }
}
