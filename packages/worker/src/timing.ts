/** The worker's time constants, and the relations between them. Loading this module checks the relations. */

import type { Milliseconds } from '@askee/core'
import { assertAscendingTimes, DAY, HOUR, MINUTE } from '@askee/core/units'

/** Defaults of the options that are times. `WorkerInit` describes them. */
export const DEFAULT_TIMES = {
  leaseSlack: 60_000,
  heartbeatPeriod: 1000,
  offerJitter: 100,
  commitPeriod: 5,
  retryDelay: 1000,
  requestTimeout: 5000,
  retention: 600_000,
  checkpointPeriod: 60_000,
  progressPeriod: 5000,
  queueTimeout: 30_000,
}

/** The three rules that the option `queueTimeout` sets. */
export interface QueueTimeouts {
  /** The age from which a buffered lease is stored on disk and outlasts a pause. */
  readonly retainAfter: Milliseconds
  /** How long a lease that is not buffered stays in the queue before it is handed back. */
  readonly maxQueueWait: Milliseconds
  /** How long such a lease waits for a slot after a slow download, during which another task took its slot. */
  readonly maxSlotWait: Milliseconds
}

export function resolveQueueTimeouts(queueTimeout: Milliseconds | undefined): QueueTimeouts {
  const maxWait = queueTimeout ?? Number.POSITIVE_INFINITY
  return { retainAfter: queueTimeout ?? 0, maxQueueWait: maxWait, maxSlotWait: maxWait }
}

// Scheduling

/** How long a slot stays reserved while its task's data is fetched, or while the next assignment is expected. */
export const SLOT_GRACE: Milliseconds = 2000
/** A longer gap between two events means that the machine slept, and is not charged. */
export const MAX_CHARGE: Milliseconds = 60_000
/** A running task is preempted only for a share that is this far behind, because each switch reloads a checkpoint. */
export const QUANTUM: Milliseconds = 2 * MINUTE
/** A share that had too little work to use its time may later catch up by at most this much. */
export const MAX_SHARE_LAG: Milliseconds = 8 * HOUR
/** How long a share is remembered after its last task. */
export const SHARE_RETENTION: Milliseconds = MINUTE
/** After a task has finished, its campaign's next assignment is expected within this time. */
export const NEXT_ASSIGNMENT_WAIT: Milliseconds = 5000

// Running and stopping tasks

/** A result that took this much CPU time is on disk before it is committed to. A cheaper one is stored once it is retained. */
export const MIN_CPU_TIME_TO_STORE: Milliseconds = 1000
/** Interval between checks of a running task's CPU time. */
export const TASK_POLL_PERIOD: Milliseconds = 1000
/** How long instrumented modules stay in memory after the last task. Preparing one again takes up to some seconds. */
export const MODULE_LINGER: Milliseconds = 5 * MINUTE
/** Maximum interval between progress reports. The interval grows with the task's running time. */
export const MAX_PROGRESS_PERIOD: Milliseconds = 30_000
/** Reports are no more frequent than heartbeats, up to this interval. A report renews a lease for at most ten minutes. */
export const MAX_PACED_PERIOD: Milliseconds = 240_000
/** Intervals for sampling, with and without a CPU limit. Both are short, because a task can fill a gigabyte in a second. */
export const THROTTLE_PERIOD: Milliseconds = 100
export const SAMPLE_PERIOD: Milliseconds = 250
/** Interval for sampling and persisting CPU time. It bounds what is lost when the agent is killed. */
export const CPU_TIME_COUNT_PERIOD: Milliseconds = 60_000
/** How long an interrupted task may take to save its checkpoint before it is killed. Large tasks get longer. */
export const SUSPEND_TIMEOUT: Milliseconds = 20_000
export const SUSPEND_TIMEOUT_PER_GIB: Milliseconds = 60_000
/** CPU time that an interrupted task may use to finish its current step. Large tasks get more. */
export const SUSPEND_CPU_TIME: Milliseconds = 1000
export const SUSPEND_CPU_TIME_PER_GIB: Milliseconds = 2000
export const SUSPEND_POLL_PERIOD: Milliseconds = 100
export const THAW_PERIOD: Milliseconds = 250
/** An interrupted task is checkpointed only if it has this much unsaved CPU time. Less work is as quick to redo as to save. */
export const MIN_CPU_TIME_TO_CHECKPOINT: Milliseconds = 500
/** How long a checkpoint is kept after its lease ends, in case the task is assigned again. */
export const CHECKPOINT_RETENTION: Milliseconds = 7 * DAY
/** A lease that is resumed after a restart has at least this long to start running. */
export const MIN_LEASE_LEFT: Milliseconds = 60_000

// Messages to requesters

/** How long an announcement counts as recent. A campaign that needs volunteers is announced at least once a minute. */
export const ANNOUNCEMENT_TTL: Milliseconds = 150_000
/** An unchanged offer is first repeated after this time, in case the requester has dropped the node. The time then doubles. */
export const MIN_OFFER_REFRESH: Milliseconds = 30_000
/** The requester looks up a token's revocation records only when the token is presented, at most every five minutes. */
export const MAX_OFFER_REFRESH: Milliseconds = 300_000
/** A crowd grows, so its spread is requested again after this time, and then at doubling intervals up to the maximum. */
export const MIN_LISTING_REFRESH: Milliseconds = 120_000
export const MAX_LISTING_REFRESH: Milliseconds = HOUR
/** How often the worker checks whether its name, invitations or certificate have changed. */
export const CREDENTIALS_CHECK_PERIOD: Milliseconds = 3000
/**
 * Interval between batches while more tasks are in progress. Larger batches save messages, signatures and transactions,
 * and the delay is harmless while the worker has other leases to run.
 */
export const BUSY_COMMIT_PERIOD: Milliseconds = 50
/** Timeout of a progress report. It is short, because a finished task's commitment waits for its last report. */
export const REPORT_TIMEOUT: Milliseconds = 5000
/** Final reports of tasks with less CPU time than this are rate-limited, as a report costs about as much as such a task. */
export const SHORT_TASK: Milliseconds = 1000
export const SHORT_REPORT_INTERVAL: Milliseconds = 100
/** How long a stopping worker waits for its requester to download a checkpoint. */
export const HANDOVER_TIMEOUT: Milliseconds = 60_000
export const HANDOVER_POLL_PERIOD: Milliseconds = 750
export const LOST_WORK_TIMEOUT: Milliseconds = 5000
export const STATUS_TIMEOUT: Milliseconds = 3000
/** The time after which a trace request gets the response "not ready", so that the requester asks again. */
export const TRACE_RESPONSE_TIMEOUT: Milliseconds = 2000

// Downloads and bandwidth

export const PREFETCH_RETRY_DELAY: Milliseconds = 60_000
/** Maximum time that a block response waits for bandwidth. After that the request fails, and the peer retries. */
export const MAX_SERVING_WAIT: Milliseconds = 15_000
/** How long an image stays open after its last task ends. Reopening is slow, because every chunk must be pinned. */
export const IMAGE_LINGER: Milliseconds = 5000
/**
 * Target time to fetch one chunk from the requester. The number of parallel requests grows while chunks arrive faster than this,
 * and shrinks otherwise. This avoids timeouts when the requester's uplink is slow.
 */
export const TARGET_CHUNK_LATENCY: Milliseconds = 2000
/** Interval at which other volunteers are asked which chunks they have. */
export const SOURCE_POLL_PERIOD: Milliseconds = 1000
/** Interval between requests for sources while this node is a seed or lacks sources, and otherwise. */
export const SOURCE_LOOKUP_PERIOD = { short: 5000, long: 30_000 }
/** A node that is no seed turns to the requester if no volunteer has delivered a chunk for this long, up to twice as long. */
export const SWARM_STALL_TIMEOUT: Milliseconds = 90_000
/** Timeout for one chunk from another volunteer. A volunteer that times out or fails is not used again. */
export const PEER_CHUNK_TIMEOUT: Milliseconds = 20_000
/** The same timeout for a node that is no seed, whose sources share their bandwidth among several transfers. */
export const FORWARDED_CHUNK_TIMEOUT: Milliseconds = 60_000
/** A source is too slow if a chunk takes this long, and also this many times as long as the consent's bandwidth requires. */
export const SLOW_CHUNK = { time: 15_000, factor: 16 }
/** How long a peer may fetch chunks after its last request for the chunk list. */
export const CHUNK_ACCESS_LIFETIME: Milliseconds = 60_000
export const SWARM_REQUEST_TIMEOUT: Milliseconds = 20_000
/** A program's source is judged by what it has delivered in this time. */
export const PROGRAM_SOURCE_PERIOD: Milliseconds = 5000
/** The bucket holds at least this many milliseconds of traffic at the full rate, so that late timers do not waste bandwidth. */
export const BUCKET_SLACK: Milliseconds = 100
/** Maximum timer delay before the queue is checked again. Timers overflow after 24 days. */
export const MAX_BUCKET_TIMER: Milliseconds = 60_000
export const RATE_HALF_WINDOW: Milliseconds = 5000
/** Minimum averaging window, which avoids inflated rates just after the start. */
export const MIN_RATE_WINDOW: Milliseconds = 1000

const { heartbeatPeriod, queueTimeout, leaseSlack, checkpointPeriod, progressPeriod } = DEFAULT_TIMES

/** Each list of times must ascend strictly, for the reason given. */
const ORDERINGS: Readonly<Record<string, readonly Milliseconds[]>> = {
  'a sweep comes before a reservation or a wait ends': [heartbeatPeriod, SLOT_GRACE, queueTimeout],
  'a small task has saved itself before it is handed back': [SUSPEND_TIMEOUT, queueTimeout],
  'a preempted task is handed back before its renewal runs out': [queueTimeout + heartbeatPeriod, leaseSlack],
  'only a sleep goes uncharged': [2 * heartbeatPeriod, MAX_CHARGE],
  'a share outlasts the wait for its next task': [SLOT_GRACE, NEXT_ASSIGNMENT_WAIT, SHARE_RETENTION],
  'a task reaches a checkpoint within its quantum': [checkpointPeriod, QUANTUM, MAX_SHARE_LAG],
  'polls are finer than progress reports': [
    TASK_POLL_PERIOD,
    progressPeriod,
    MAX_PROGRESS_PERIOD,
    MAX_PACED_PERIOD,
  ],
  'a stopping task is checked and thawed within its time': [
    SUSPEND_POLL_PERIOD,
    THAW_PERIOD,
    SUSPEND_CPU_TIME,
    SUSPEND_TIMEOUT,
  ],
  'work that is stored is worth a checkpoint': [
    MIN_CPU_TIME_TO_CHECKPOINT,
    MIN_CPU_TIME_TO_STORE,
    checkpointPeriod,
  ],
  'a rate is averaged over several samples': [
    THROTTLE_PERIOD,
    SAMPLE_PERIOD,
    MIN_RATE_WINDOW,
    RATE_HALF_WINDOW,
  ],
  'a handover outlasts a poll': [HANDOVER_POLL_PERIOD + 2 * REPORT_TIMEOUT, HANDOVER_TIMEOUT],
  'offers are repeated at growing intervals': [MIN_OFFER_REFRESH, MAX_OFFER_REFRESH],
  'a slow source is replaced before the swarm counts as stalled': [
    MAX_SERVING_WAIT,
    PEER_CHUNK_TIMEOUT,
    FORWARDED_CHUNK_TIMEOUT,
    SWARM_STALL_TIMEOUT,
  ],
  'access to chunks is renewed in time': [SOURCE_POLL_PERIOD + SWARM_REQUEST_TIMEOUT, CHUNK_ACCESS_LIFETIME],
}

assertAscendingTimes(ORDERINGS)
