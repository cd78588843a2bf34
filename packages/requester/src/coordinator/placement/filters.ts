/** Which nodes may get a replica. `scores.ts` ranks those that pass. */

import { JOB_FILTERS, type NamedRule, TASK_FILTERS } from '../leases/eligibility.ts'
import { canTakeTaskNow, type NodeFilter, someNodeCanTake } from '../leases/pool.ts'
import { maxUnprovenReplicas } from '../leases/slots.ts'
import type { StepContext } from '../state/context.ts'
import { isCredible, isFaultySite, isOwnNode } from '../state/credibility.ts'
import { excludedEngine, isEngineAllowed } from '../state/engines.ts'
import type { CoordinatorState, NodeRecord } from '../state/state.ts'
import type { OpenTask } from '../state/task.ts'
import { holdersOf, leasesOf } from '../state/votes.ts'
import type { Pool } from './round.ts'

/** Every step visits the answers that wait for a check, so their number must not grow with the job. */
const MAX_DOUBTED_ANSWERS = 256

interface ReplicaFilter extends NamedRule {
  /** Returns the test that a node must pass, or false if the filter does not apply to this task. */
  prepare(ctx: StepContext, pool: Pool, task: OpenTask): NodeFilter | false
}

/** Filters that depend on the other nodes of the round. They do not apply to auditors, which are drawn at random. */
const REPLICA_FILTERS = [
  {
    name: 'suspect',
    description:
      "The job's checker has rejected a result of the computer or has yet to check its first, and another computer could take the task.",
    prepare(ctx, { rules: { suspects } }, task) {
      const isOther: NodeFilter = ({ id }) => !suspects.has(id)
      return suspects.size > 0 && someNodeCanTake(ctx, task, isOther) && isOther
    },
  },
  {
    name: 'unfit-backup',
    description:
      'The replica replaces a late or absent one, and the computer is late itself, or less proven than another that could take it.',
    prepare: (ctx, pool, task) => countStalled(ctx.state, task) > 0 && filterBackups(ctx, pool, task),
  },
  {
    name: 'unproven-slots',
    description:
      "The computer's free slots are only claimed, and f replicas of the task (at least one) already use such slots.",
    prepare({ state }, { slotsOf }, task) {
      const isProven: NodeFilter = (node) => slotsOf(node) >= node.slots || node.inFlight < slotsOf(node)
      const unproven = holdersOf(state, task).filter((node) => !isProven(node))
      return unproven.length >= maxUnprovenReplicas(state) && isProven
    },
  },
  {
    name: 'spared-own',
    description:
      "The computer is the researcher's own and could decide a new task alone, while a volunteer could take this replica.",
    prepare: (ctx, pool, task) => sparesOwnNodes(ctx, pool, task) && ((node) => !isOwnNode(node)),
  },
] as const satisfies readonly ReplicaFilter[]

/** Applied again for each replica, because it depends on the nodes that got the others. */
export const ENGINE_FILTER = {
  name: 'same-engine',
  description: "The job needs two engines to agree, and the task already has the computer's engine.",
  prepare({ state }, _, task) {
    const barred = excludedEngine(state, task)
    return barred !== null && ((node) => isEngineAllowed(node, barred))
  },
} as const satisfies ReplicaFilter

/** Filters that keep a node from new tasks only. */
export const START_FILTERS = [
  {
    name: 'unconfirmed-results',
    description: 'The computer is not yet trusted, and too many of its results are unconfirmed.',
    rejects: ({ id }, { rules }) => !rules.mayStart(id),
  },
  {
    name: 'unchecked-result',
    description: "The job's checker has rejected a result of the computer or has yet to check its first.",
    rejects: ({ id }, { rules }) => rules.suspects.has(id),
  },
  {
    name: 'doubted-answers',
    description: `The computer's site has given a wrong result, and ${MAX_DOUBTED_ANSWERS} of the computer's answers wait for a check.`,
    rejects: ({ id, site, inFlight }, _, state) =>
      isFaultySite(state, site) && state.leases.ofNode(id).length - inFlight >= MAX_DOUBTED_ANSWERS,
  },
] as const satisfies readonly (NamedRule & {
  rejects(node: NodeRecord, pool: Pool, state: CoordinatorState): boolean
})[]

/** All filters, for the reference. @internal */
export const PLACEMENT_FILTERS: readonly (NamedRule & { readonly stage: string })[] = Object.entries({
  job: JOB_FILTERS,
  task: TASK_FILTERS,
  replica: [...REPLICA_FILTERS, ENGINE_FILTER],
  start: START_FILTERS,
}).flatMap(([stage, filters]) => filters.map(({ name, description }) => ({ name, stage, description })))

export interface PreparedFilter {
  readonly name: (typeof TASK_FILTERS | typeof REPLICA_FILTERS)[number]['name']
  readonly passes: NodeFilter
}

/** Returns the filters that a node of the round must pass to be a candidate for the task. */
export function prepareFilters(
  ctx: StepContext,
  pool: Pool,
  task: OpenTask,
  isDrawn = false,
): PreparedFilter[] {
  const { state, now } = ctx
  const filters: PreparedFilter[] = []
  for (const { name, appliesTo, rejects } of TASK_FILTERS)
    if (appliesTo(task, state)) filters.push({ name, passes: ({ id }) => !rejects(id, task, state, now) })
  for (const { name, prepare } of isDrawn ? [] : REPLICA_FILTERS) {
    const passes = prepare(ctx, pool, task)
    if (passes) filters.push({ name, passes })
  }
  return filters
}

/** Whether own nodes are better spent on new tasks, which they decide alone, than on a further replica of this one. */
function sparesOwnNodes(ctx: StepContext, pool: Pool, task: OpenTask): boolean {
  const { config, nextFresh } = ctx.state
  if (!pool.hasOwnNodes || task.wanted <= config.f || nextFresh === config.count) return false
  return someNodeCanTake(ctx, task, (node) => !isOwnNode(node) && !pool.isLagging(node))
}

/** The number of the task's replicas that are late or absent. */
export function countStalled(state: CoordinatorState, task: OpenTask): number {
  return leasesOf(state, task).filter(({ isReplaced, away }) => isReplaced || away).length
}

/**
 * Limits who may replace a late or absent replica. A lagging node never may. If a credible node could take the task, then
 * neither may a node that has lost its record, nor from the second time on a newcomer: new identities could pass the task on.
 */
export function filterBackups(
  ctx: StepContext,
  pool: Pick<Pool, 'credible' | 'isLagging'>,
  task: OpenTask,
): NodeFilter {
  const stalled = countStalled(ctx.state, task)
  if (stalled === 0) return () => true
  const barred = excludedEngine(ctx.state, task)
  const hasProven = pool.credible.some(
    (node) => isEngineAllowed(node, barred) && canTakeTaskNow(ctx, task, node.id) && !pool.isLagging(node),
  )
  return (node) =>
    (!hasProven || isCredible(node) || (node.verified === undefined && stalled === 1)) &&
    !pool.isLagging(node)
}
