/** Colluders who invent their answers are always idle, so they get most replicas and overtake honest auditors. */

import { hasOwnVote } from '../state/credibility.ts'
import { mayUseReferee } from '../state/referee-budget.ts'
import type { CoordinatorState, LeaseRecord } from '../state/state.ts'
import type { OpenTask } from '../state/task.ts'
import { type Leases, leasesByStage, startOf } from '../state/votes.ts'

/** An honest node is rarely this many times as fast as the referee. */
const MAX_SPEEDUP = 16
/** The same limit for answers that have overtaken an auditor. */
const MAX_OVERTAKING_SPEEDUP = 2

/** Whether collusion is known, and the answer took far less than the referee's mean time. */
export function isTooQuick({ referee }: CoordinatorState, vote: LeaseRecord, speedup = MAX_SPEEDUP): boolean {
  const { hasConspiracy = false, computed, cpuTime } = referee
  return hasConspiracy && speedup * (vote.committedAt - startOf(vote)) * computed < cpuTime
}

/** The unsettled votes that were too quick. */
export function findQuickVotes(state: CoordinatorState, votes: Leases): Leases {
  return votes.filter((vote) => !vote.isSettled && isTooQuick(state, vote))
}

/**
 * Whether the referee must confirm a result after collusion, because all of its votes were too quick.
 * Each proven lie allows one run, so a slow referee does not end up computing the whole campaign.
 */
export function mayBeInvented(state: CoordinatorState, task: OpenTask, votes: Leases): boolean {
  if (!state.referee.hasConspiracy || !mayUseReferee(state, task, 'invented-answers')) return false
  if (task.reference !== null || hasOwnVote(state, task, votes)) return false
  const isOvertaken = leasesByStage(state, task).live.some((lease) => lease.isAuditor && lease.isReplaced)
  return votes.every((vote) => isTooQuick(state, vote, isOvertaken ? MAX_OVERTAKING_SPEEDUP : MAX_SPEEDUP))
}
