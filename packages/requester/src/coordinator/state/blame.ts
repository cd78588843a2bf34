import {
  BROWSER_LIMIT_CODE,
  classifyFailure,
  isVolunteerLimitCode,
} from '@askee/compute-protocol/failure-codes'

/**
 * Who or what is to blame for a lost lease, and what follows for its node.
 * - `failure`: the node is at fault. The loss counts as a failure of the task, and against the node's attempts at that task.
 * - `strike`: the node or the network is at fault. The node gets less work and a backoff, but is never excluded.
 * - `rest`: the node is overloaded, and gets a backoff.
 * - `misfit`: the node's consent or browser can never allow this task. The node's backoff grows until it completes another task.
 * - `away`: the node is unreachable or its tasks are frozen. The result still counts if the node returns in time.
 * - `none`: the node is not at fault.
 */
export type LeaseLossCategory = 'failure' | 'strike' | 'rest' | 'misfit' | 'away' | 'none'

/** The loss reason for the leases of a node that is no longer admitted. As with an ended consent, the node is not at fault. */
export const NOT_ADMITTED = 'consent/not-admitted'

/** Loss reasons and worker error codes for which the worker is at fault. */
const FAILURES: ReadonlySet<string> = new Set([
  // Sent heartbeats until the lease expired, but never committed.
  'expired',
  'compute/expired',
  'compute/internal',
  // Reported the time limit long before it could have been reached.
  'implausible-failure',
  // Committed but not revealed.
  'withheld',
  'unknown-to-worker',
  'output-missing',
])
const OVERLOADS: ReadonlySet<string> = new Set([
  'compute/busy',
  // The consent's storage quota is currently used up.
  'consent/storage',
  'compute/duplicate',
  'compute/overdue',
  // It waited behind a long task, and another node may start it sooner.
  'compute/queued',
  'mesh/rate-limited',
  'blocks/full',
  'blocks/disk-full',
])
const ABSENCES: ReadonlySet<string> = new Set([
  'disconnected',
  'silent',
  'mesh/timeout',
  'mesh/unreachable',
  // The owner is using the machine.
  'frozen',
  // The machine fell asleep or was shut down during a long task.
  'interrupted',
])
/** Loss reasons that come from normal use of a volunteer's machine, and carry no penalty. */
const BLAMELESS: ReadonlySet<string> = new Set([
  'frozen',
  'interrupted',
  'compute/queued',
  BROWSER_LIMIT_CODE,
])
const UNATTRIBUTED: ReadonlySet<string> = new Set(['accused', 'not-needed', 'undelivered'])

/**
 * Decides who or what is to blame for a lost lease. Only a node's own faults can bar the node from a task. Honest nodes also
 * lose leases, through broken connections, restarts and ended consents. If those losses barred them too, a task could run out
 * of nodes (CMP-4).
 * @param reason the requester's loss reason, or an error code from the worker or the mesh
 */
export function classifyLeaseLoss(reason: string): LeaseLossCategory {
  if (reason === 'consent/storage-never' || isVolunteerLimitCode(reason)) return 'misfit'
  if (FAILURES.has(reason) || /^(fault|wasm|codec|signature)\//.test(reason)) return 'failure'
  if (OVERLOADS.has(reason)) return 'rest'
  if (ABSENCES.has(reason)) return 'away'
  if (UNATTRIBUTED.has(reason) || reason.startsWith('consent/')) return 'none'
  return 'strike'
}

export function hasConsentEnded(reason: string): boolean {
  return reason === 'consent/revoked' || reason === 'consent/expired'
}

/** Whether a lease was lost through no fault of its node: the task was interrupted, is too large or is malformed. */
export function isBlamelessLoss(reason: string): boolean {
  return BLAMELESS.has(reason) || (classifyFailure(reason) ?? 'engine') !== 'engine'
}

/**
 * Maps the reason for a lost lease to an observation of its node's reliability. Returns undefined for a loss that is not held
 * against the node, as when the volunteer ends a consent or uses the computer.
 */
export function observationForLostLease(reason: string): 'late' | 'absent' | 'declined' | undefined {
  if (isBlamelessLoss(reason)) return undefined
  const category = classifyLeaseLoss(reason)
  if (category === 'failure' || category === 'strike') return 'late'
  if (category === 'away') return 'absent'
  return category === 'rest' ? 'declined' : undefined
}
