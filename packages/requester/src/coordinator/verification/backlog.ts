import type { Milliseconds, NodeId } from '@askee/core'
import type { StepContext } from '../state/context.ts'
import { CREDIBILITY, credibilityOf } from '../state/credibility.ts'
import { meetsEnginePolicy } from '../state/engines.ts'
import { refereeBudget } from '../state/referee-budget.ts'
import type { CoordinatorState, LeaseRecord } from '../state/state.ts'
import type { OpenTask, TaskRecord } from '../state/task.ts'
import { updateReferee } from '../state/updates.ts'
import { groupVotes, leasesByStage } from '../state/votes.ts'

/** Disputes wait for the referee as long as it needs at most this many runs for all of them, or at most this much time. */
const MAX_BACKLOG_RUNS = 10
const MAX_BACKLOG_TIME: Milliseconds = 300_000

interface Dispute {
  readonly index: number
  readonly nodes: readonly NodeId[]
  /** How many nodes a referee run would probably expose: the minority, or the majority if an auditor contradicts it. */
  readonly liars: number
}

/**
 * Updates the referee's workload after its run of `task`. An overloaded referee stays so until no dispute is left.
 * @returns the disputed tasks, starting with the one whose run exposes the most liars
 */
export function reviewBacklog(ctx: StepContext, task: number): number[] {
  const { state } = ctx
  const disputes = findDisputes(state)
  const { reference, status } = state.tasks[task] as TaskRecord
  if (reference !== null && status === 'accepted') updateReferee(ctx, { probeTask: task })
  if (disputes.length === 0) updateReferee(ctx, { isOverloaded: undefined })
  else if (exceedsCapacity(state, countRunsNeeded(disputes))) updateReferee(ctx, { isOverloaded: true })
  return disputes.sort((a, b) => b.liars - a.liars).map(({ index }) => index)
}

function findDisputes(state: CoordinatorState): Dispute[] {
  const isCounted = ({ node }: LeaseRecord): boolean => !state.nodes[node]?.accused
  return Object.keys(state.active).flatMap((key) => {
    const index = Number(key)
    const task = state.tasks[index] as OpenTask
    if (task.leases.length < 2 || task.reference !== null || task.dispute.kind === 'running') return []
    const votes = leasesByStage(state, task).revealed.filter(isCounted)
    const [largest = [], second] = groupVotes(votes)
    if (second === undefined) return []
    const liars = task.review.hasFailedAudit ? largest.length : votes.length - largest.length
    return [{ index, nodes: votes.map(({ node }) => node), liars }]
  })
}

/** A lower bound on the runs that settle all disputes. Disputes without a common node have different liars. */
function countRunsNeeded(disputes: readonly Dispute[]): number {
  const seen = new Set<NodeId>()
  let runs = 0
  for (const { nodes } of disputes) {
    if (nodes.some((node) => seen.has(node))) continue
    for (const node of nodes) seen.add(node)
    runs++
  }
  return runs
}

function exceedsCapacity(state: CoordinatorState, runs: number): boolean {
  const { computed, cpuTime } = state.referee
  if (runs <= MAX_BACKLOG_RUNS || computed === 0) return false
  return (runs * cpuTime) / computed > MAX_BACKLOG_TIME || computed + runs > refereeBudget(state)
}

/**
 * Counts the votes on a dispute that the referee has no time for. Only nodes that passed a probe and were never outvoted count.
 * @returns the leading result's votes, and how many more it needs for a lead of f+2
 */
export function tallyCredibleVotes(
  { config, nodes }: CoordinatorState,
  revealed: readonly LeaseRecord[],
): { winners: readonly LeaseRecord[]; missing: number } {
  const counts = ({ node }: LeaseRecord): boolean =>
    nodes[node]?.hasPassedProbe === true && credibilityOf(nodes[node]) > CREDIBILITY.doubted
  const [first, second] = groupVotes(revealed)
    .map((votes) => ({ votes, weight: votes.filter(counts).length }))
    .sort((a, b) => b.weight - a.weight)
  const winners = first?.votes ?? []
  const missing = config.f + 2 - (first?.weight ?? 0) + (second?.weight ?? 0)
  return { winners, missing: Math.max(missing, meetsEnginePolicy(config, winners) ? 0 : 1) }
}

/** The number of replicas with which the leading result could reach that lead. */
export function countDecidingReplicas(state: CoordinatorState, revealed: readonly LeaseRecord[]): number {
  return revealed.length + tallyCredibleVotes(state, revealed).missing
}
