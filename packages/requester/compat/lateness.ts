import type { NodeId } from '@askee/core'
import { isLate } from '../src/coordinator/leases/lateness.ts'
import { isRecallable } from '../src/coordinator/leases/waiting-leases.ts'
import type { StepContext } from '../src/coordinator/state/context.ts'
import type { LeaseRecord } from '../src/coordinator/state/state.ts'

export * from '../src/coordinator/leases/lateness.ts'

/** @deprecated Use `isLagging`. */
export function hasStalled(ctx: StepContext, node: NodeId): boolean {
  return ctx.state.leases
    .ofNode(node)
    .every((lease) => lease.stage !== 'live' || isLate(ctx, { ...lease, isDrawn: true }))
}

/** @deprecated Use `isLagging`. */
export function isInMovingQueue(ctx: StepContext, lease: LeaseRecord): boolean {
  return isRecallable(ctx, lease) && isQueueMoving(ctx, lease.node)
}

/** @deprecated Use `isLagging`. */
export function isInStalledQueue(ctx: StepContext, { isWaiting, node }: LeaseRecord): boolean {
  const running = isWaiting ? runningOn(ctx, node) : []
  return running.length > 0 && running.every((one) => isLate(ctx, one))
}

function isQueueMoving(ctx: StepContext, node: NodeId): boolean {
  const running = runningOn(ctx, node)
  return running.length > 0 && !running.some((one) => isLate(ctx, one))
}

function runningOn({ state }: StepContext, node: NodeId): LeaseRecord[] {
  return state.leases
    .ofNode(node)
    .filter(({ stage, isWaiting, startedAt }) => stage === 'live' && (!isWaiting || startedAt !== undefined))
}
