import type { NodeId, TaskId, Timestamp } from '@askee/core'
import type { KnownNode } from './node-table.ts'
import { applyObservation, isolateAfterProof, mayWork, resetAccuracy } from './trust-state.ts'

/** A node's misbehavior on one task. */
export interface NodeMisbehavior {
  /**
   * `wrong-result`: the node's result was outvoted or disproved.
   * `broken-commitment`: the node signed contradictory documents.
   */
  readonly offence: 'wrong-result' | 'broken-commitment'
  readonly task: TaskId
  /** The nodes that agreed on another result. Empty if no vote was needed. */
  readonly judges: readonly NodeId[]
  /** Whether a publicly verifiable proof shows that the result is wrong. */
  readonly isProven?: boolean
  /** Whether the requester, as referee, computed the task itself and got a different result. */
  readonly isRefereed?: boolean
}

/** Whether anyone can verify the misbehavior without trusting a vote. */
export function isProvenMisbehavior({ offence, isProven = false }: NodeMisbehavior): boolean {
  return offence === 'broken-commitment' || isProven
}

/**
 * Returns a node's trust state and accuser after the node misbehaved. Each accuser can quarantine only one node at a time, so
 * colluding nodes cannot quarantine more honest nodes than their own number.
 * @param hasQuarantined whether the given node is already the accuser of a quarantined node
 */
export function applyMisbehavior(
  { standing, word: earlier }: Pick<KnownNode, 'standing' | 'word'>,
  fault: NodeMisbehavior,
  hasQuarantined: (judge: NodeId) => boolean,
  now: Timestamp,
): Pick<KnownNode, 'standing' | 'word'> {
  if (isProvenMisbehavior(fault)) return { standing: isolateAfterProof(standing, now), word: null }
  if (fault.isRefereed) return { standing: applyObservation(standing, 'wrong', now), word: null }
  // A node that is already excluded keeps its original accuser.
  const isNew = mayWork(standing)
  const word = (isNew ? fault.judges.find((judge) => !hasQuarantined(judge)) : earlier) ?? null
  if (isNew && word === null) return { standing: resetAccuracy(standing, now), word }
  return { standing: applyObservation(standing, 'wrong', now), word }
}
