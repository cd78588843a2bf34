import type { NodeId } from '@askee/core'
import type { Context } from './context.ts'
import { excludedEngine, isEngineAllowed } from './engines.ts'
import type { Entropy } from './entropy.ts'
import { canTakeTaskNow } from './pool.ts'
import { plannedReplicas } from './referee.ts'
import type { CoordinatorState, NodeRecord, TaskRecord } from './state.ts'

/** Leases beyond its window that a node may get as an auditor. Without them, only the fastest nodes would ever audit. */
const AUDITOR_OVERLOAD = 2
/** Candidates considered per draw, which keeps the cost constant in a large pool. */
const SAMPLE_SIZE = 64
/** Last replicas are held back only with this many tasks for each slot, where waiting for them costs little time. */
const MIN_TASKS_PER_SLOT = 4
/** Answers beyond its slots that a newcomer may have waiting for confirmation before it gets no new task. */
const MAX_UNCONFIRMED = 1

/**
 * Draws a node to check the answers to a task. Speed and routing scores play no part, because inventing an answer is the fastest
 * way to get one. Nodes of other owners that the requester has known for some time come first.
 */
export function drawAuditor(
  { state, now }: Context,
  task: TaskRecord,
  pool: {
    readonly available: readonly NodeRecord[]
    readonly entropy: Entropy
    readonly isUnknown: (node: NodeRecord) => boolean
  },
): NodeRecord | undefined {
  const { available, entropy } = pool
  const barred = excludedEngine(state, task)
  const owners = new Set(task.leases.map((id) => state.nodes[state.leases.get(id)?.node as NodeId]?.operator))
  const start = available.length > SAMPLE_SIZE ? entropy.word() : 0
  let best: NodeRecord[] = []
  let lowest = Number.POSITIVE_INFINITY
  for (let i = 0; i < Math.min(SAMPLE_SIZE, available.length); i++) {
    const node = available[(start + i) % available.length] as NodeRecord
    if (node.inFlight >= Math.min(node.queue, node.window + AUDITOR_OVERLOAD)) continue
    if (!isEngineAllowed(node, barred) || !canTakeTaskNow(state, task, node.id, now)) continue
    const isSuspect = node.isDoubted || owners.has(node.operator)
    const rank = isSuspect ? 2 : pool.isUnknown(node) ? 1 : 0
    if (rank < lowest) [best, lowest] = [[], rank]
    if (rank === lowest) best.push(node)
  }
  return best.length === 0 ? undefined : best[entropy.word() % best.length]
}

/**
 * Whether new tasks start without their last replica, which is assigned only after another has answered. Colluders then
 * have to lie before they know who checks them.
 */
export function isHeldBack({ config }: CoordinatorState, available: readonly NodeRecord[]): boolean {
  const replicas = plannedReplicas(config)
  if (config.referee === undefined || replicas < 2 || available.length <= replicas) return false
  // The lower quartile, because nodes report their slots themselves.
  const slots = Uint8Array.from(available, (node) => node.slots).sort()[available.length >> 2] ?? 1
  return config.count >= MIN_TASKS_PER_SLOT * available.length * slots
}

/** The newcomers that must wait until others have confirmed their answers, however fast they are. */
export function overloadedNewcomers(
  { leases }: CoordinatorState,
  newcomers: readonly NodeRecord[],
): ReadonlySet<NodeId> {
  if (newcomers.length === 0) return new Set()
  const answers = new Map<NodeId, number>()
  for (const { node, stage } of leases.values()) {
    if (stage !== 'live') answers.set(node, (answers.get(node) ?? 0) + 1)
  }
  const overloaded = newcomers.filter(({ id, slots }) => (answers.get(id) ?? 0) > slots + MAX_UNCONFIRMED)
  return new Set(overloaded.map(({ id }) => id))
}
