import type { Digest, Fuel, Milliseconds, NodeId } from '@askee/core'
import { type FaultKind, isNextResultALie, SLOW_NODE_DELAY } from './fault-kinds.ts'
import type { LongTasksInit } from './long-tasks.ts'
import type { SeededRandom } from './random.ts'

export const TASK_FUEL = 1_000_000n as Fuel
/** Median duration of a task on an honest machine. */
export const MEDIAN_TASK_DURATION: Milliseconds = 120_000
export const TASK_SPREAD = 0.4
/** Time that a liar takes to invent a result. A `copier` first spends a second trying to steal one. */
const INVENTING: Milliseconds = 5
const STEALING: Milliseconds = 1000

const INVENTORS: ReadonlySet<FaultKind | null> = new Set(['liar', 'copier', 'colluder'])

/** The time limit that campaigns set for a task. */
export function taskTimeLimit(longTasks: LongTasksInit | undefined): Milliseconds {
  return longTasks === undefined ? 600_000 : 3 * longTasks.cpuTime
}

/** Returns the correct result of a simulated task, which is derived from its index. */
export function correctResultDigest(task: number): Digest {
  return `${task}` as Digest
}

/** Whether a node with this fault really computes its tasks. */
export function computesTasksDespiteFault(fault: FaultKind | null): boolean {
  return fault !== 'silent' && !INVENTORS.has(fault)
}

/** Time until the node has a result. Infinite if it never does. */
export function taskDuration(fault: FaultKind | null, random: SeededRandom): Milliseconds {
  if (fault === 'silent') return Number.POSITIVE_INFINITY
  if (fault === 'copier') return STEALING
  if (fault === 'liar' || fault === 'colluder') return INVENTING
  return random.logNormal(MEDIAN_TASK_DURATION, TASK_SPREAD) + (fault === 'slow' ? SLOW_NODE_DELAY : 0)
}

/** The wrong result on which nodes agree when they lie together. */
export function sharedWrongResultDigest(task: number): Digest {
  return `not ${correctResultDigest(task)}` as Digest
}

/** The result that a node with this fault returns, after it has already returned `before` results. */
export function reportedResult(fault: FaultKind | null, node: NodeId, task: number, before: number): Digest {
  const right = correctResultDigest(task)
  if (!INVENTORS.has(fault) && !isNextResultALie(fault, before)) return right
  const isTogether = fault === 'colluder' || fault === 'conspirator'
  return isTogether ? sharedWrongResultDigest(task) : (`${right} by ${node}` as Digest)
}
