import { setImmediate } from 'node:timers/promises'
import {
  divideIntoSquares,
  type FailureGroupView,
  JOB_TASK_STATES,
  type JobTaskState,
  type JobTasksQuery,
  type JobTasksView,
  type JobTaskView,
} from '@askee/client'
import type { CampaignId } from '@askee/core'
import type { CampaignSummary, Requester } from '@askee/requester'
import { withTransfers } from '../../http/transfer-views.ts'
import { toCampaignOverviewView } from '../../http/views.ts'
import { readAnswer } from './answer.ts'
import type { ProgramErrorFinder } from './program-errors.ts'
import { type NamesByIndex, type TaskTable, tabulateTasks } from './task-table.ts'
import type { ThroughputLog } from './throughput.ts'

const MAX_SQUARES = 400
/** A larger campaign is read again only when its summary changes, so a task may be shown as running a few seconds late. */
const MAX_FRESH_TASKS = 10_000
const MAX_FAILURE_GROUPS = 20
const MAX_TASKS_PER_GROUP = 8
/** The order of a file manager, in which 2 precedes 10. */
const { compare: compareNames } = new Intl.Collator('en', { numeric: true })

interface Part extends TaskTable {
  readonly id: CampaignId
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
  requester: Pick<Requester, 'overview' | 'taskNames' | 'transfers' | 'output' | 'outputSize'>,
  throughput: Pick<ThroughputLog, 'of'>,
  findErrors: ProgramErrorFinder,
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
      const version = isReusable ? JSON.stringify(summary) : undefined
      const cached = cache.get(id)
      if (isReusable && cached !== undefined && cached.version === version) return cached
      // Each large campaign occupies the event loop for a moment.
      await setImmediate()
      const overview = await requester.overview(id)
      const { credit: _credit, accused: _accused, ...view } = toCampaignOverviewView(overview)
      const table = tabulateTasks(overview.tasks, await findErrors(overview), namesOf(id))
      return { ...table, id, view, version }
    }
    const parts = await Array.fromAsync(campaigns, read)
    cache = new Map(parts.flatMap((part) => (part.version ? [[part.id, part]] : [])))

    const nameOf: NameOf = ({ id }, index) => namesOf(id)?.[index] ?? undefined
    const transfers = requester.transfers()
    const runs = listRuns(parts)
    const picture = divideIntoSquares(runs, MAX_SQUARES)
    const { matches, positions } = selectTasks(parts, query, picture.size, names && nameOf)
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
      failures: groupFailures(parts, nameOf),
      tasks: await Array.fromAsync(positions, describe),
      matches,
    }
  }
}

/** Consecutive tasks with the same state, as `[state, count]`. */
function listRuns(parts: readonly Part[]): [JobTaskState, number][] {
  const runs: [JobTaskState, number][] = []
  for (const { states } of parts) {
    for (const state of states) {
      const last = runs.at(-1)
      if (last?.[0] === state) last[1]++
      else if (state !== null) runs.push([state, 1])
    }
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
  parts: readonly Part[],
  { filter, square, limit }: JobTasksQuery,
  squareSize: number,
  nameOf: NameOf | undefined,
): { matches: number; positions: Position[] } {
  const [failed, others]: [Position[], Position[]] = [[], []]
  let [position, matches] = [0, 0]
  for (const part of parts) {
    part.states.forEach((state, index) => {
      if (state === null) return
      const own = Math.floor(position++ / squareSize)
      if (square !== undefined && own !== square) return
      const details = filter === 'corrected' ? part.details.get(index) : undefined
      if (filter !== undefined && filter !== state && !details?.corrected && !details?.withdrawn) return
      matches++
      const list = state === 'failed' ? failed : others
      if (list.length < limit || (nameOf && matches <= MAX_FRESH_TASKS)) list.push([part, index])
    })
  }
  if (nameOf && matches <= MAX_FRESH_TASKS)
    for (const list of [failed, others])
      list.sort((a, b) => compareNames(nameOf(...a) ?? '', nameOf(...b) ?? ''))
  return { matches, positions: [...failed, ...others].slice(0, limit) }
}

function groupFailures(parts: readonly Part[], nameOf: NameOf): FailureGroupView[] {
  const groups = new Map<string, FailureGroupView>()
  for (const part of parts) {
    for (const [index, { failure }] of part.details) {
      if (failure === undefined) continue
      const { cause, code, cpuTimeMs = 0, stderr } = failure
      const isFinal = part.states[index] === 'failed'
      const key = `${cause} ${code} ${isFinal}`
      if (!groups.has(key) && groups.size === MAX_FAILURE_GROUPS) continue
      const group = groups.get(key) ?? { cause, code, isFinal, count: 0, tasks: [] }
      groups.set(key, group)
      if (cpuTimeMs > (group.cpuTimeMs ?? 0)) group.cpuTimeMs = cpuTimeMs
      if (group.count++ < MAX_TASKS_PER_GROUP) group.tasks.push({ index, name: nameOf(part, index), stderr })
    }
  }
  return [...groups.values()]
}
