/** The coordinator's times that depend on each other. Loading this module checks their order. */

import type { Milliseconds } from '@askee/core'
import { assertAscendingTimes, DAY, HOUR, MINUTE, SECOND } from '@askee/core/units'
import { DEFAULT_COORDINATOR_POLICY } from './state.ts'

/** No replica is late sooner. */
export const MIN_LATENESS: Milliseconds = 30 * SECOND
/** How long a replica may get little CPU time before it is late. */
export const MIN_STARVATION: Milliseconds = 10 * MINUTE
/** Maximum delay of a task's last replica. A long task needs f+1 running replicas to agree on its checkpoints. */
export const MAX_HOLD: Milliseconds = 10 * MINUTE
/** How long a task waits at most for an unreachable or frozen node before it is also assigned to another. */
export const MAX_ABSENCE_WAIT: Milliseconds = 10 * MINUTE
/** How long it waits for a node with a buffer while all others are busy. Most machines are back within a day or a weekend. */
export const MAX_RESERVATION: Milliseconds = 3 * DAY
/** A node that has not handed back a lease this long after its recall is assumed to keep it. */
export const RECALL_TIMEOUT: Milliseconds = 30 * SECOND
/** The time that a returning node gets to report its progress and results, before surplus replicas are cancelled. */
export const REPORT_TIME: Milliseconds = 10 * SECOND
/** A node that is lost within this time of a transfer is not blamed, because its line was in use for the campaign. */
export const TRANSFER_GRACE: Milliseconds = 10 * MINUTE
/** The CPU time that a buffer holds for each slot: a night, with a margin for machines that are faster than most. */
export const BUFFER_TIME: Milliseconds = 16 * HOUR
/** Maximum interval between two checks of a campaign's timeouts. */
export const MAX_SWEEP_DELAY: Milliseconds = 10 * SECOND
/** After an outage, nodes get as long to reconnect as the outage lasted, within these bounds. */
export const RECONNECT_TIME = { min: 20 * SECOND, max: 10 * MINUTE }

const { failureGrace, misfitGrace, absenceGrace, backoffCap, stragglerFloor, poolSettle } =
  DEFAULT_COORDINATOR_POLICY

assertAscendingTimes({
  'a task waits the longer, the likelier another volunteer is to succeed': [
    failureGrace,
    misfitGrace,
    absenceGrace,
    MAX_RESERVATION,
  ],
  'a sweep comes before the shortest wait ends': [MAX_SWEEP_DELAY, failureGrace],
  'a computer ends its backoff before a task stops waiting for it': [backoffCap, misfitGrace],
  'computers reconnect before a task stops waiting for them': [
    RECONNECT_TIME.min,
    RECONNECT_TIME.max,
    absenceGrace,
  ],
  'a lease moves before it gets a backup': [
    poolSettle,
    stragglerFloor + REPORT_TIME,
    MIN_LATENESS,
    MIN_STARVATION,
  ],
  'a recall is settled before the last replica is due': [RECALL_TIMEOUT, MAX_HOLD],
  'an absent computer can finish its buffer': [MAX_ABSENCE_WAIT, BUFFER_TIME, MAX_RESERVATION],
})
