/** A dry run of an assignment round, which names the filter that keeps each idle node from the tasks that need one. */

import type { NodeId } from '@askee/core'
import { isEligibleForCampaign, isEligibleForTask } from '../leases/pool.ts'
import { isDrawnAtRandom, type PlacingPolicy, type TaskStarter } from '../placement/assignment.ts'
import { ENGINE_FILTER, type PreparedFilter, prepareFilters, START_FILTERS } from '../placement/filters.ts'
import { collectNodes, NO_RULES, type Pool } from '../placement/round.ts'
import type { StepContext } from '../state/context.ts'
import { isOwnNode } from '../state/credibility.ts'
import { meetsEnginePolicy } from '../state/engines.ts'
import type { EventOf } from '../state/events.ts'
import type { NodeRecord } from '../state/state.ts'
import type { OpenTask } from '../state/task.ts'
import { leasesOf } from '../state/votes.ts'
import { isCheckerRejectingAll } from '../verification/checks.ts'
import { explainWork } from './leases.ts'
import type { Explanation, MachineReason, Surroundings, TaskReason } from './reasons.ts'

const REASON_OF_FILTER: Readonly<Record<PreparedFilter['name'], MachineReason>> = {
  'consent-too-small': 'consent-too-small',
  'failed-task': 'failed-task',
  'has-replica': 'has-replica',
  'same-site': 'same-site',
  'same-host': 'has-replica',
  suspect: 'unproven',
  'unfit-backup': 'unproven',
  'unproven-slots': 'unproven',
  'spared-own': 'no-task',
}

/** A task waits for the node that will take it soonest. */
const SOONEST_FIRST: readonly TaskReason[] = [
  'next-step',
  'cpu',
  'other-jobs',
  'other-work',
  'retry',
  'confirmation',
  'frozen',
  'paused',
  'offline',
]

export class PlacementPreview {
  /** Why each node gets none of the tasks that were explained so far. */
  readonly rejections = new Map<NodeId, Explanation<MachineReason>>()
  readonly #ctx: StepContext
  readonly #pool: Pool
  readonly #starter: TaskStarter
  /** The eligible nodes, each with what a task would wait for at it. */
  readonly #delays = new Map<NodeRecord, TaskReason>()
  #testsLeft: number

  /** @param maxTests how many pairs of a task and a node are tested. Later tasks are judged by the last sweep's findings. */
  constructor(
    ctx: StepContext & { readonly verification: PlacingPolicy },
    event: EventOf<'assign'>,
    outside: Surroundings,
    maxTests: number,
  ) {
    const { state, now } = ctx
    this.#ctx = ctx
    this.#testsLeft = maxTests
    this.#pool = collectNodes(ctx, event)
    this.#starter = ctx.verification.previewRound(ctx, this.#pool, event)
    const free = new Set(this.#pool.withCapacity)
    const delayAt = (node: NodeRecord): TaskReason => {
      if (free.has(node)) return 'next-step'
      if (event.reconnecting?.has(node.id)) return 'offline'
      const work = explainWork(state, node, outside)
      if (work === 'computing' || work === 'transfer') return 'cpu'
      return work ?? (now < node.backoffUntil ? 'retry' : 'next-step')
    }
    for (const node of Object.values(state.nodes))
      if (isEligibleForCampaign(state, node, now)) this.#delays.set(node, delayAt(node))
  }

  /** Why a started task does not get the replica that it lacks. */
  explainMissingReplica(task: OpenTask): TaskReason {
    const [ctx, pool] = [this.#ctx, this.#pool]
    const { state, now } = ctx
    const shortage = leasesOf(state, task).some(({ stage }) => stage !== 'live')
      ? 'another-machine'
      : 'no-machine'
    if (this.#testsLeft <= 0) return task.stuckSince === null ? 'cpu' : shortage
    this.#testsLeft -= this.#delays.size
    const filters = prepareFilters(ctx, pool, task, isDrawnAtRandom(ctx, pool, task))
    const hasEngine = ENGINE_FILTER.prepare(ctx, pool, task)
    const waits = new Set<TaskReason>()
    for (const [node, delay] of this.#delays) {
      const rule = filters.find(({ passes }) => !passes(node))?.name
      if (rule !== undefined) {
        this.#record(node, REASON_OF_FILTER[rule], rule)
        if (isEligibleForTask(state, task, node.id)) waits.add(rule === 'failed-task' ? 'retry' : 'cpu')
      } else if (hasEngine && !hasEngine(node)) this.#record(node, 'same-engine', ENGINE_FILTER.name)
      else if (now < task.attempts.pausedUntil) waits.add('retry')
      else {
        this.#record(node, 'next-step')
        waits.add(delay)
      }
    }
    return SOONEST_FIRST.find((reason) => waits.has(reason)) ?? (hasEngine ? 'engine' : shortage)
  }

  /** Why the next new task does not start. */
  explainNewTask(task: OpenTask): TaskReason {
    const { state } = this.#ctx
    const eligible = [...this.#delays.keys()]
    if (isCheckerRejectingAll(state)) return 'checker-rejects'
    if (eligible.length === 0) return 'no-machine'
    if (!meetsEnginePolicy(state.config, eligible)) {
      for (const node of eligible) this.#record(node, 'same-engine', ENGINE_FILTER.name)
      return 'engine'
    }
    const waits = new Set<TaskReason>(this.#delays.values().filter((delay) => delay !== 'next-step'))
    const pool = this.#pool
    const ownPool = { ...pool, rules: NO_RULES }
    pool.withCapacity = pool.withCapacity.filter((node) => {
      const filter = START_FILTERS.find(({ rejects }) =>
        rejects(node, isOwnNode(node) ? ownPool : pool, state),
      )
      if (filter === undefined) return true
      this.#record(node, 'unproven', filter.name)
      waits.add('confirmation')
      return false
    })
    const isEnough = pool.withCapacity.length >= Math.max(1, this.#starter.requiredNodes(task))
    const starts =
      (pool.withCapacity.some(isOwnNode) || isEnough) && meetsEnginePolicy(state.config, pool.withCapacity)
    for (const node of pool.withCapacity) this.#record(node, starts ? 'next-step' : 'no-partner')
    return (starts ? undefined : SOONEST_FIRST.find((reason) => waits.has(reason))) ?? 'next-step'
  }

  /** The first reason stands, unless the node could take a later task. */
  #record({ id }: NodeRecord, reason: MachineReason, rule?: string): void {
    if (reason === 'next-step' || !this.rejections.has(id)) this.rejections.set(id, { reason, rule })
  }
}
