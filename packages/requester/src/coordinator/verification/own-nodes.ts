/** The researcher's own nodes (CMP-17). One vote of such a node decides a task, and random audits look for faulty hardware. */

import { sha256 } from '@askee/core'
import type { Voter } from '../state/credibility.ts'
import type { CoordinatorState, NodeRecord } from '../state/state.ts'

/** One task in this many is audited, which keeps the cost below 1.1 computations a result. */
const AUDIT_INTERVAL = 12
/** A node that corrupts one result in ten passes this many comparisons with a probability of 1 %. */
const COMPARISONS_FOR_RELAXED_AUDITS = 44
/** The interval for a node that has passed them. A multiple of `AUDIT_INTERVAL`. */
export const RELAXED_AUDIT_INTERVAL = 48

/** Whether the node has been compared with others so often that it needs fewer audits. */
export function hasRelaxedAudits(node: NodeRecord | undefined): boolean {
  return (node?.comparisons ?? 0) >= COMPARISONS_FOR_RELAXED_AUDITS
}

/**
 * Whether an own node's result for this task is audited. The requester's secret picks exactly one task of each interval, so
 * that neither the cost nor the number of audits depends on luck.
 */
export function isDrawnForOwnAudit(state: CoordinatorState, task: number, votes: readonly Voter[]): boolean {
  const isRelaxed = votes.every(({ node }) => hasRelaxedAudits(state.nodes[node]))
  return isInSample(state, task, isRelaxed ? RELAXED_AUDIT_INTERVAL : AUDIT_INTERVAL)
}

/** Whether the task is audited even at the relaxed rate. Another machine always does these audits. */
export function isInRelaxedSample(state: CoordinatorState, task: number): boolean {
  return isInSample(state, task, RELAXED_AUDIT_INTERVAL)
}

function isInSample({ config }: CoordinatorState, task: number, interval: number): boolean {
  const draw = (size: number, block: number): number =>
    sha256(`${config.referee?.secret}/own/${size}/${block}`).readUInt32LE(0) % size
  const block = Math.floor(task / AUDIT_INTERVAL)
  const blocks = interval / AUDIT_INTERVAL
  return (
    task % AUDIT_INTERVAL === draw(AUDIT_INTERVAL, block) &&
    block % blocks === draw(blocks, Math.floor(block / blocks))
  )
}
