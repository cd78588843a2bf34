import type { Digest, Milliseconds, NodeId } from '@askee/core'
import type { Chance } from './chance.ts'
import { type FaultKind, hasTurned, SLOWNESS } from './faults.ts'

/** What an honest machine needs for one task. */
const TASK: Milliseconds = 120_000
const TASK_SPREAD = 0.4
/** An invention takes no time; who looks for answers elsewhere gives up after a while. */
const INVENTING: Milliseconds = 5
const STEALING: Milliseconds = 1000

const INVENTORS: ReadonlySet<FaultKind | null> = new Set(['liar', 'copier', 'colluder'])

/** The answer of a task is its number. */
export function rightAnswer(task: number): Digest {
  return `${task}` as Digest
}

/** Whether a node with this fault really computes its tasks. */
export function isComputing(fault: FaultKind | null): boolean {
  return fault !== 'silent' && !INVENTORS.has(fault)
}

/** Until the answer is there; infinite when it never is. */
export function timeFor(fault: FaultKind | null, chance: Chance): Milliseconds {
  if (fault === 'silent') return Number.POSITIVE_INFINITY
  if (fault === 'copier') return STEALING
  if (fault === 'liar' || fault === 'colluder') return INVENTING
  return chance.around(TASK, TASK_SPREAD) + (fault === 'slow' ? SLOWNESS : 0)
}

/** @param before answers that the node gave already */
export function answerOf(fault: FaultKind | null, node: NodeId, task: number, before: number): Digest {
  const right = rightAnswer(task)
  if (!INVENTORS.has(fault) && !hasTurned(fault, before)) return right
  const isTogether = fault === 'colluder' || fault === 'conspirator'
  return (isTogether ? `not ${right}` : `${right} by ${node}`) as Digest
}
