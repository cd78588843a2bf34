/** Sizes the work that nodes hold beyond their slots, so that they keep computing while the requester is away (CMP-13). */

import type { Milliseconds } from '@askee/core'
import { HOUR } from '@askee/core/units'
import type { StepContext } from '../state/context.ts'
import { isCredible } from '../state/credibility.ts'
import type { CoordinatorState, NodeRecord } from '../state/state.ts'
import { BUFFER_TIME } from '../state/timing.ts'
import { updateCampaign, updateNode } from '../state/updates.ts'

/** The assumed CPU time of a task until one has been accepted. */
const ASSUMED_TASK_TIME: Milliseconds = 3 * HOUR
/** Shorter tasks are not buffered, because even a full queue of them would last only minutes. */
const MIN_BUFFERED_TASK: Milliseconds = 1000
/** Limits the buffered leases of a campaign, and with them the requester's memory and the cost of its periodic checks. */
const MAX_BUFFERED_LEASES = 20_000
/** The rest of a node's queue is kept free for audits and probes. */
const QUEUE_FRACTION = 3 / 4
/** The weight of the latest task in the moving average of task times. */
const SMOOTHING = 1 / 8

/** Whether the node keeps leases that wait for a slot, across its pauses and restarts, until they are recalled. */
export function keepsWaitingLeases(node: NodeRecord | undefined): boolean {
  return node?.features?.includes('work-buffer') === true
}

/** Gives the node a buffer once it has computed a task for long enough, which shows that it can run the campaign's module. */
export function enableBuffer(ctx: StepContext, node: NodeRecord, cpuTime: Milliseconds): void {
  if (node.bufferLimit === undefined && cpuTime >= MIN_BUFFERED_TASK && keepsWaitingLeases(node))
    updateNode(ctx, node, { bufferLimit: node.queue })
}

/** Sets the limit of a node that has a buffer. */
export function limitBuffer(ctx: StepContext, node: NodeRecord, limit: number): void {
  if (node.bufferLimit !== undefined) updateNode(ctx, node, { bufferLimit: Math.min(node.queue, limit) })
}

export function recordTaskTime(ctx: StepContext, reported: Milliseconds): void {
  const cpuTime = Math.min(reported, ctx.state.config.wallTime)
  const { taskTime = cpuTime } = ctx.state
  updateCampaign(ctx, { taskTime: taskTime + SMOOTHING * (cpuTime - taskTime) })
}

function expectedTaskTime({ config, taskTime }: CoordinatorState): Milliseconds {
  return taskTime ?? Math.min(config.wallTime, ASSUMED_TASK_TIME)
}

/** How many leases a node with a full buffer holds, including the running ones; 0 if it has no buffer. */
export function fullBufferSize(state: CoordinatorState, node: NodeRecord): number {
  if (node.bufferLimit === undefined) return 0
  const perSlot = 1 + BUFFER_TIME / expectedTaskTime(state)
  return Math.min(Math.ceil(node.slots * perSlot), node.bufferLimit, Math.floor(QUEUE_FRACTION * node.queue))
}

/** How many tasks the node is expected to finish before its consent expires. */
export function tasksWithinConsent({ state, now }: StepContext, node: NodeRecord): number {
  return node.slots * Math.floor((node.consentExpires - now) / expectedTaskTime(state))
}

/** The number of leases for each slot if the remaining work were spread evenly over these nodes. */
export function fairLeasesPerSlot(
  state: CoordinatorState,
  nodes: readonly NodeRecord[],
  slotsOf: (node: NodeRecord) => number,
): number {
  let work = (state.config.count - state.nextFresh) * state.plan.expectedReplicas + state.retry.size
  let slots = 0
  for (const node of nodes) {
    work += node.inFlight
    // A new task needs several nodes, so one that is still idle gets work only if the others take more.
    // It must be credible, because a node that fabricates results is always idle.
    if (node.inFlight > 0 || !isCredible(node) || state.nextFresh === state.config.count)
      slots += slotsOf(node)
  }
  return Math.min(work, slots + MAX_BUFFERED_LEASES) / Math.max(1, slots)
}
