import { isRoutineCode } from '@askee/compute-protocol/failure-codes'
import { BoundedMap, isErrorCode, type NodeId } from '@askee/core'
import type { VolunteerProblem } from '../api.ts'

const MAX_NODES = 4096
/** A volunteer chooses its codes, so their number is limited. */
const MAX_CODES = 16

/** Why each volunteer last refused or failed a campaign's task, or had its offer refused (GOV-10). Only for display. */
export class VolunteerProblems {
  readonly #latest = new BoundedMap<NodeId, { readonly code: string; readonly stage: 'offer' | 'task' }>(
    MAX_NODES,
  )

  /** Ignores routine codes, and the requester's own reasons for giving up a lease, which are not error codes. */
  record(node: NodeId, stage: 'offer' | 'task', code: string): void {
    if (isErrorCode(code) && !isRoutineCode(code)) this.#latest.set(node, { code, stage })
  }

  /** Records that the node's offer was accepted, or that its tasks' problem has gone. */
  resolve(node: NodeId, stage: 'offer' | 'task'): void {
    if (stage === 'task' || this.#latest.get(node)?.stage === stage) this.#latest.delete(node)
  }

  has(node: NodeId): boolean {
    return this.#latest.has(node)
  }

  stageOf(node: NodeId): 'offer' | 'task' | undefined {
    return this.#latest.get(node)?.stage
  }

  *codes(): Generator<[NodeId, string]> {
    for (const [node, { code }] of this.#latest) yield [node, code]
  }
}

/** Groups the volunteers by their codes, the most frequent first. */
export function groupProblems(
  codes: Iterable<readonly [NodeId, string]>,
): (VolunteerProblem & { nodes: NodeId[] })[] {
  return [...Map.groupBy(codes, ([, code]) => code)]
    .sort(([, a], [, b]) => b.length - a.length)
    .slice(0, MAX_CODES)
    .map(([code, group]) => ({ code, count: group.length, nodes: group.map(([node]) => node) }))
}
