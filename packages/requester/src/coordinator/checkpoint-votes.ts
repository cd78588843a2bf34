import type { Digest, Milliseconds, NodeId } from '@askee/core'
import { hasOwnVote } from './state/credibility.ts'
import { meetsEnginePolicy } from './state/engines.ts'
import type { CoordinatorState, LeaseRecord } from './state/state.ts'
import type { AgreedCheckpoint, TaskRecord } from './state/task.ts'
import type { EngineName } from './state/types.ts'

/** A checkpoint as one replica reports it. */
export interface ReportedCheckpoint {
  /** Digest of the checkpoint's index, the block that lists its chunks. */
  readonly index: Digest
  readonly fuel: bigint
  readonly cpuTime: Milliseconds
}

export type AuthoredCheckpoint = ReportedCheckpoint & Pick<AgreedCheckpoint, 'authors'>

interface Vote extends ReportedCheckpoint {
  readonly node: NodeId
  readonly voter: NodeId
  readonly engine: EngineName | null
}

/** Maximum checkpoint reports stored for each node and task. It is high because one replica may be almost a day ahead. */
const MAX_VOTES = 2048
/** The pause after a checkpoint upload, as a multiple of the upload's duration. A node thus uploads at most 25 % of the time. */
const UPLOAD_PAUSE = 3

/**
 * Decides which checkpoints the requester downloads: those that f+1 distinct nodes reported, because at least one of
 * these nodes is honest, or that an own node did. The votes are not journaled; after a restart the replicas agree on a later checkpoint.
 */
export class CheckpointVotes {
  readonly #votes = new Map<number, Map<NodeId, Vote[]>>()
  /** The start time of each task's checkpoint download in progress. */
  readonly #downloads = new Map<number, Milliseconds>()
  readonly #busyUntil = new Map<NodeId, Milliseconds>()

  /**
   * Records a replica's checkpoint report as a vote.
   * @param now monotonic time
   * @param isHandover whether the agent is stopping, and so cannot wait for the pause between its uploads
   * @returns the checkpoint if the caller should now download it from the lease's node and then call `downloaded`
   */
  add(
    state: CoordinatorState,
    { task, node, site: voter = node, engine }: LeaseRecord,
    report: ReportedCheckpoint,
    now: Milliseconds,
    isHandover = false,
  ): AuthoredCheckpoint | undefined {
    const record = state.tasks[task] as TaskRecord
    const { agreed } = record.checkpoints
    const stored = BigInt(agreed?.fuel ?? 0)
    if (report.fuel <= stored) return undefined
    const byNode = this.#votes.get(task) ?? new Map<NodeId, Vote[]>()
    const earlier = (byNode.get(node) ?? []).filter(({ fuel }) => fuel > stored && fuel !== report.fuel)
    this.#votes.set(
      task,
      byNode.set(node, [...earlier.slice(1 - MAX_VOTES), { ...report, node, voter, engine }]),
    )

    const equal = [...byNode].flatMap(([id, votes]) =>
      state.nodes[id]?.accused
        ? []
        : votes.filter(({ fuel, index }) => fuel === report.fuel && index === report.index),
    )
    const isOwn = hasOwnVote(state, record, [{ node, ...(agreed && { isResumed: true }) }])
    const voters = new Set(equal.map((vote) => vote.voter))
    if (!isOwn && (voters.size < state.plan.checkpointQuorum || !meetsEnginePolicy(state.config, equal)))
      return undefined
    if (this.#downloads.has(task) || (!isHandover && now < (this.#busyUntil.get(node) ?? now)))
      return undefined
    this.#downloads.set(task, now)
    this.#busyUntil.set(node, Number.POSITIVE_INFINITY)
    const authors = [
      ...new Set([...(agreed?.authors ?? []), ...(isOwn ? [node] : equal.map((vote) => vote.node))]),
    ]
    // A liar can only lower the minimum, and nothing but the progress display depends on it.
    return { ...report, authors, cpuTime: Math.min(...equal.map(({ cpuTime }) => cpuTime)) }
  }

  /** Records that a download ended, successfully or not, and starts a pause before the next download from that node. */
  downloaded({ task, node }: Pick<LeaseRecord, 'task' | 'node'>, now: Milliseconds): void {
    this.#busyUntil.set(node, now + UPLOAD_PAUSE * (now - (this.#downloads.get(task) ?? now)))
    this.#downloads.delete(task)
  }

  /** Discards the checkpoint votes of a decided task. */
  forget(task: number): void {
    this.#votes.delete(task)
  }
}
