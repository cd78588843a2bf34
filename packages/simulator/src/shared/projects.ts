/** The options of a simulation, and how both models divide its volunteers and tasks. */

import { type Milliseconds, shuffled } from '@askee/core'
import type { AssuranceMode } from '@askee/requester'
import type { FaultKind } from './fault-kinds.ts'
import type { LongTasksInit } from './long-tasks.ts'
import type { SeededRandom } from './random.ts'

export interface MeshInit {
  /** Number of volunteers. */
  readonly nodes: number
  /** Number of projects, among which the volunteers are divided evenly. Default: one for every 20 volunteers. */
  readonly requesters?: number
  /** Each requester's connection limit. Default: that of an agent with 16 GiB of memory. */
  readonly maxConnections?: number
  /** The number of faulty volunteers, and their kinds of fault. */
  readonly faulty: number
  readonly faults: readonly FaultKind[]
  readonly f: number
  readonly assurance: AssuranceMode
  /** Whether requesters settle disagreements by running tasks themselves. Default true. */
  readonly referee?: boolean
  /** The referee's share of the computations, in percent. Default 3. */
  readonly refereeBudget?: number
  readonly seed: number
  /** Virtual time until fault injection stops. */
  readonly span: Milliseconds
  /** Simulates long tasks with checkpoints. Without this, tasks take about two minutes. */
  readonly longTasks?: LongTasksInit
  /** In the light model, whether volunteers have the feature `work-buffer`, and requesters rebalance. Default false. */
  readonly hasBuffers?: boolean
}

/** Default number of volunteers per requester. */
const GROUP_SIZE = 20
/** One in this many requesters keeps a journal and is killed at random. */
export const KILLED_ONE_IN = 8
/**
 * For every 20 minutes that a run simulates, each campaign gets one task per volunteer, so several campaigns finish in a run.
 * `MAX_TASKS_EACH` caps the tasks per volunteer, so that a campaign lasts at most an hour or two.
 */
const PERIOD_PER_TASK: Milliseconds = 1_200_000
const MAX_TASKS_EACH = 10

/** Returns the fault of each volunteer of each project, or null for an honest one. */
export function divideIntoProjects<Fault>(
  init: Pick<MeshInit, 'nodes' | 'requesters' | 'faulty'> & { readonly faults: readonly Fault[] },
  random: SeededRandom,
): (Fault | null)[][] {
  const { nodes, faulty, faults, requesters = Math.ceil(nodes / GROUP_SIZE) } = init
  const isFaulty = Array.from({ length: nodes }, (_, i) => i < faulty)
  let given = 0
  const all = shuffled(isFaulty, random).map((is) => (is ? (faults[given++ % faults.length] ?? null) : null))
  const startOf = (i: number): number =>
    init.requesters === undefined ? i * GROUP_SIZE : Math.floor((i * nodes) / requesters)
  return Array.from({ length: requesters }, (_, i) => all.slice(startOf(i), startOf(i + 1)))
}

/** The number of tasks in each campaign, for each volunteer. */
export function tasksPerVolunteer({ longTasks, span }: Pick<MeshInit, 'longTasks' | 'span'>): number {
  return longTasks ? 1 : Math.min(MAX_TASKS_EACH, Math.ceil(span / PERIOD_PER_TASK))
}
