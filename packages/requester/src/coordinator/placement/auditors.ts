import type { Milliseconds, NodeId } from '@askee/core'
import { fullBufferSize } from '../leases/buffers.ts'
import { isAnswerStale } from '../leases/lateness.ts'
import { canTakeTaskNow, type NodeFilter } from '../leases/pool.ts'
import type { StepContext } from '../state/context.ts'
import { CREDIBILITY, credibilityOf } from '../state/credibility.ts'
import { excludedEngine, isEngineAllowed } from '../state/engines.ts'
import type { SeededIdGenerator } from '../state/entropy.ts'
import type { CoordinatorState, NodeRecord } from '../state/state.ts'
import type { OpenTask } from '../state/task.ts'
import { holdersOf } from '../state/votes.ts'

/** How many leases an auditor may hold beyond its window. Without this allowance only the fastest nodes would ever audit. */
const AUDITOR_OVERLOAD = 2
/** Maximum candidate nodes considered when picking an auditor, which keeps the cost constant in a large pool. */
const SAMPLE_SIZE = 64
/** A draw is fair if it is among at least this share of the eligible nodes. */
const MIN_FAIR_SHARE = 3 / 4
const MAX_FULL_IN_SAMPLE = SAMPLE_SIZE * (1 - MIN_FAIR_SHARE)
/** A task's last replica is deferred only if the campaign has this many tasks per slot. Deferring slows smaller campaigns. */
const MIN_TASKS_PER_SLOT = 4
/** A newcomer gets no new task while it has more unconfirmed results than its number of slots plus this allowance. */
const MAX_UNCONFIRMED = 1
/** A buffered result that arrives this long after its assignment does not count, because its confirmation may take a day. */
const SLOW_RESULT: Milliseconds = 600_000

/** The outcome of a random draw. */
interface Draw {
  readonly node: NodeRecord
  /** Whether most of the nodes that may take the task could have been drawn. */
  readonly isFair: boolean
}

/**
 * Picks a random node to check a task, preferring those whose operator holds no replica of it. Speed and routing scores are
 * ignored, because a node that fabricates results is the fastest.
 * @param isPreferred selects the nodes that are the first choice
 * @returns `saturated` if much of a large pool has no capacity. A draw among the rest would favor the fastest nodes.
 */
export function drawAuditor(
  ctx: StepContext,
  task: OpenTask,
  pool: {
    readonly available: readonly NodeRecord[]
    readonly entropy: SeededIdGenerator
    readonly isLagging: (node: NodeRecord) => boolean
  },
  isPreferred: NodeFilter,
): Draw | 'saturated' | undefined {
  const { state } = ctx
  const { available, entropy } = pool
  const barred = excludedEngine(state, task)
  const owners = new Set(holdersOf(state, task).map(({ operator }) => operator))
  const start = available.length > SAMPLE_SIZE ? entropy.word() : 0
  let best: NodeRecord[] = []
  let lowest = Number.POSITIVE_INFINITY
  let full = 0
  let eligible = 0
  for (let i = 0; i < Math.min(SAMPLE_SIZE, available.length); i++) {
    const node = available[(start + i) % available.length] as NodeRecord
    const isEligible = isEngineAllowed(node, barred) && canTakeTaskNow(ctx, task, node.id)
    const isSuspect =
      credibilityOf(node) < CREDIBILITY.unproven ||
      owners.has(node.operator) ||
      node.id in task.attempts.tried
    if (isEligible && !isSuspect) eligible++
    const capacity = node.window + fullBufferSize(state, node) + AUDITOR_OVERLOAD
    if (node.inFlight >= Math.min(node.queue, capacity)) {
      // A node must not postpone the audits of others by declaring a short queue, or by never finishing its leases.
      if (node.queue >= capacity && !pool.isLagging(node)) full++
      if (full > MAX_FULL_IN_SAMPLE && available.length > SAMPLE_SIZE) return 'saturated'
      continue
    }
    if (!isEligible) continue
    const rank = isSuspect ? 2 : isPreferred(node) ? 0 : 1
    if (rank < lowest) [best, lowest] = [[], rank]
    if (rank === lowest) best.push(node)
  }
  const node = best.length === 0 ? undefined : best[entropy.word() % best.length]
  return node && { node, isFair: best.length >= MIN_FAIR_SHARE * eligible && (lowest < 2 || eligible === 0) }
}

/**
 * Whether a new task's last replica is assigned only after another replica has returned a result. Colluding nodes then have to
 * lie before they know which node will check them.
 */
export function shouldDeferLastReplica(
  { config, plan }: CoordinatorState,
  available: readonly NodeRecord[],
): boolean {
  const { replicas } = plan
  if (replicas < 2 || available.length <= replicas) return false
  // The lower quartile, because nodes report their slots themselves.
  const slots = Uint8Array.from(available, (node) => node.slots).sort()[available.length >> 2] ?? 1
  return config.count >= MIN_TASKS_PER_SLOT * available.length * slots
}

/** Returns the newcomers that have too many unconfirmed results to be given new tasks. */
export function findOverloadedNewcomers(ctx: StepContext, newcomers: NodeRecord[]): Set<NodeId> {
  const overloaded = newcomers.filter(({ id, slots, bufferLimit }) => {
    const unconfirmed = ctx.state.leases
      .ofNode(id)
      .filter((lease) => !isAnswerStale(ctx, lease))
      .filter(
        ({ stage, issued, committedAt }) =>
          stage !== 'live' && (bufferLimit === undefined || committedAt - issued < SLOW_RESULT),
      )
    return unconfirmed.length > slots + MAX_UNCONFIRMED
  })
  return new Set(overloaded.map(({ id }) => id))
}
