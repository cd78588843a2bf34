import { slotHolders } from '../execution/scheduler.ts'
import { mayContinue } from '../protocol/admitted.ts'
import type { WorkerEffect, WorkerEvent } from './events.ts'
import { isActive, isCommitted } from './lease.ts'
import type { WorkerState } from './state.ts'

/**
 * Returns the invariant that a step has violated, or null. Committed results may number thousands, so they are checked only in a
 * sweep, which visits them anyway.
 */
export function findViolation(
  state: WorkerState,
  event: WorkerEvent,
  effects: readonly WorkerEffect[],
): string | null {
  const { leases, live, slots, total, allowedWork, limits } = state
  if (total.live !== live.size || total.held !== leases.size) return 'the lease counts are wrong'
  if (effects.some(({ type }) => type === 'grant')) {
    if (allowedWork === 'nothing' || allowedWork === 'frozen') return 'a slot was granted during a pause'
    if (slotHolders(state).length > limits.slots) return 'more slots were granted than exist'
  }
  for (const lease of live.values()) {
    if (isCommitted(lease)) return 'a committed lease is live'
    if (!isActive(lease)) continue
    if (!mayContinue(allowedWork, lease)) return 'a task is active during a pause'
    const slot = slots.get(lease.id)
    if (lease.stage === 'starting' && slot?.lease !== lease) return 'a task starts without a slot'
    if (lease.stage === 'fetching' && slot?.use === 'run') return 'a lease has a second run'
  }
  if (event.type !== 'sweep') return null
  const bytes = leases.values().reduce((sum, lease) => sum + lease.bytes, 0)
  return bytes === total.bytes ? null : 'the byte count is wrong'
}
