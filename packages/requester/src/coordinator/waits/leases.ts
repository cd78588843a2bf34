import type { CoordinatorState, LeaseRecord, NodeRecord } from '../state/state.ts'
import type { Surroundings } from './reasons.ts'

const MOST_ACTIVE_FIRST = [
  'computing',
  'transfer',
  'cpu',
  'other-jobs',
  'other-work',
  'frozen',
  'paused',
  'offline',
] as const
type LeaseReason = (typeof MOST_ACTIVE_FIRST)[number]

/** What the most active of these leases waits for. Undefined if all have answered. */
export function explainLeases(
  state: CoordinatorState,
  leases: readonly LeaseRecord[],
  outside: Surroundings,
): LeaseReason | undefined {
  const reasons = leases.map((lease) => explainLease(state, lease, outside))
  return MOST_ACTIVE_FIRST.find((reason) => reasons.includes(reason))
}

/** What a node is occupied with. Undefined if it is idle. */
export function explainWork(
  state: CoordinatorState,
  { id }: NodeRecord,
  outside: Surroundings,
): Exclude<LeaseReason, 'cpu'> | undefined {
  const reason = explainLeases(state, state.leases.ofNode(id), outside)
  if (reason !== undefined) return reason === 'cpu' ? 'computing' : reason
  return outside.transferring.has(id) ? 'transfer' : undefined
}

function explainLease(
  { nodes }: CoordinatorState,
  lease: LeaseRecord,
  outside: Surroundings,
): LeaseReason | undefined {
  const { node, stage, isWaiting, progress } = lease
  const isPaused = nodes[node]?.paused === true || outside.turnedAway.get(node) === 'paused'
  if (lease.frozen) return 'frozen'
  if (lease.away) return isPaused ? 'paused' : 'offline'
  if (stage === 'asked') return isPaused && !outside.transferring.has(node) ? 'paused' : 'transfer'
  if (stage !== 'live') return undefined
  if (!isWaiting) return progress === undefined && outside.transferring.has(node) ? 'transfer' : 'computing'
  if (isPaused) return 'paused'
  if (outside.inThisJob.has(node)) return 'cpu'
  if (outside.inOtherJobs.has(node)) return 'other-jobs'
  return outside.transferring.has(node) ? 'transfer' : 'other-work'
}
