/** Gives each open task and each node of a campaign a reason (CMP-22). It stores nothing and changes nothing. */

import type { NodeId } from '@askee/core'
import { JOB_FILTERS } from '../leases/eligibility.ts'
import { verificationPolicyOf } from '../policies/index.ts'
import type { StepContext } from '../state/context.ts'
import type { EventOf } from '../state/events.ts'
import type { CoordinatorState, NodeRecord } from '../state/state.ts'
import type { OpenTask } from '../state/task.ts'
import { countMissingReplicas, leasesOf } from '../state/votes.ts'
import type { TaskWait } from '../state/waits.ts'
import { findTaskWait } from '../verification/task-wait.ts'
import { explainLeases, explainWork } from './leases.ts'
import { PlacementPreview } from './placement.ts'
import type { Explanation, MachineReason, Surroundings, TaskReason } from './reasons.ts'

/** Null: the decision needs a volunteer's answer, so the task's leases and the placement filters give the reason. */
const REASON_OF_WAIT: Readonly<Record<TaskWait, TaskReason | null>> = {
  replicas: null,
  auditor: null,
  'other-engine': null,
  stragglers: null,
  repetition: null,
  referee: 'referee',
  'referee-queue': 'referee-queue',
  bisection: 'dispute',
  probe: 'dispute',
  reconnection: 'offline',
  checker: 'checker',
  confirmation: 'confirmation',
  decision: 'next-step',
}

const REASON_OF_REFUSAL = {
  disreputable: 'low-reputation',
  unattested: 'outdated',
  paused: 'paused',
} as const

/** Surroundings only refine the reasons of tasks and of busy nodes. */
export const NO_SURROUNDINGS: Surroundings = {
  hasStorageProblem: false,
  turnedAway: new Map(),
  transferring: new Set(),
  inOtherJobs: new Set(),
  inThisJob: new Set(),
  refereeWaitOf: () => 'referee',
}

interface WaitListener {
  /** Called for `count` consecutive tasks. */
  onTasks(first: number, count: number, explanation: Explanation<TaskReason>): void
  onMachine(node: NodeId, explanation: Explanation<MachineReason>): void
}

/** Takes time linear in the started tasks, the leases, the nodes and `maxTests`. Tasks that have not started cost nothing. */
export function explainCampaign(
  state: CoordinatorState,
  event: EventOf<'assign'>,
  outside: Surroundings,
  maxTests: number,
  { onTasks, onMachine }: WaitListener,
): void {
  const ctx = createPreviewContext(state, event)
  const placement = new PlacementPreview(ctx, event, outside, maxTests)
  const next = state.tasks[state.nextFresh]
  const ofNewTasks = next?.status === 'open' && (state.isHeld ? 'held' : placement.explainNewTask(next))
  const report: typeof onTasks = (first, count, explanation) => {
    const needsDisk = explanation.reason === 'transfer' || explanation.reason === 'next-step'
    onTasks(first, count, needsDisk && outside.hasStorageProblem ? { reason: 'storage' } : explanation)
  }
  for (const key of Object.keys(state.active)) {
    const task = state.tasks[Number(key)] as OpenTask
    report(task.index, 1, explainTask(ctx, task, outside, placement))
  }
  if (ofNewTasks) report(state.nextFresh, state.config.count - state.nextFresh, { reason: ofNewTasks })
  for (const node of Object.values(state.nodes))
    onMachine(
      node.id,
      explainNode(state, event, node, outside) ?? placement.rejections.get(node.id) ?? { reason: 'no-task' },
    )
  for (const [node, refusal] of outside.turnedAway)
    if (!Object.hasOwn(state.nodes, node)) onMachine(node, { reason: REASON_OF_REFUSAL[refusal] })
}

/**
 * The nodes that will probably start the next new task, as soon as enough others have capacity. None if more wait than that task
 * has replicas, as when they all have the same engine.
 */
export function findNodesWithoutPartner(state: CoordinatorState, event: EventOf<'assign'>): NodeRecord[] {
  const next = state.tasks[state.nextFresh]
  if (next?.status !== 'open' || state.isHeld) return []
  const placement = new PlacementPreview(createPreviewContext(state, event), event, NO_SURROUNDINGS, 0)
  placement.explainNewTask(next)
  const waiting = [...placement.rejections].flatMap(([id, { reason }]) =>
    reason === 'no-partner' ? (state.nodes[id] ?? []) : [],
  )
  return waiting.length <= next.wanted ? waiting : []
}

function createPreviewContext(
  state: CoordinatorState,
  { now }: EventOf<'assign'>,
): ConstructorParameters<typeof PlacementPreview>[0] {
  return { state, now, effects: [], changes: new Set(), verification: verificationPolicyOf(state.config) }
}

function explainTask(
  ctx: StepContext,
  task: OpenTask,
  outside: Surroundings,
  placement: PlacementPreview,
): Explanation<TaskReason> {
  const { state } = ctx
  const { on, rule } = findTaskWait(ctx, task)
  const ofDecision = on === 'referee' ? outside.refereeWaitOf(task.index) : REASON_OF_WAIT[on]
  if (ofDecision !== null) return { reason: ofDecision, rule }
  const leases = leasesOf(state, task)
  if (on === 'repetition') {
    // The repeating lease is not among the task's own.
    const all = leases.flatMap(({ node }) =>
      state.leases.ofNode(node).filter((one) => one.task === task.index),
    )
    return { reason: explainLeases(state, all, outside) ?? 'next-step', rule }
  }
  const ofLeases = explainLeases(state, leases, outside)
  if (countMissingReplicas(state, task) <= 0) return { reason: ofLeases ?? 'next-step', rule }
  const ofPlacement = state.isHeld ? 'held' : placement.explainMissingReplica(task)
  // An absent replica matters only while no other node could replace it.
  const hasNoNode = ofPlacement === 'no-machine' || ofPlacement === 'another-machine'
  const ofHolders = hasNoNode
    ? ofLeases
    : explainLeases(
        state,
        leases.filter(({ away }) => !away),
        outside,
      )
  return { reason: ofHolders ?? ofPlacement, rule }
}

/** Undefined if the node is idle and available. */
function explainNode(
  state: CoordinatorState,
  { now, reconnecting }: EventOf<'assign'>,
  node: NodeRecord,
  outside: Surroundings,
): Explanation<MachineReason> | undefined {
  const rule = JOB_FILTERS.find(({ rejects }) => rejects(node, now, state))?.name
  if (rule === 'excluded') return { reason: rule, rule }
  const work = explainWork(state, node, outside)
  if (work !== undefined && work !== 'offline') return { reason: work }
  if (node.unconsented || node.consentExpires <= now) return { reason: 'consent-ended', rule }
  const refusal = outside.turnedAway.get(node.id) ?? (node.paused && 'paused')
  if (refusal !== undefined) return { reason: REASON_OF_REFUSAL[refusal], rule }
  if (rule === 'offline' || reconnecting?.has(node.id)) return { reason: 'offline', rule }
  if (node.cramped) return { reason: 'consent-too-small' }
  return rule && { reason: rule === 'behind' ? 'computing' : rule, rule }
}
