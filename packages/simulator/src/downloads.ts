import {
  CheckpointVotes,
  type CoordinatorEvent,
  type CoordinatorState,
  type LeaseRecord,
  type ReportedCheckpoint,
} from '@askee/compute/machines'
import type { LeaseId, Milliseconds } from '@askee/core'
import { CHECKPOINT_BYTES } from './long-tasks.ts'

/** Simulates a requester's downloads of the checkpoints on which replicas agree. The real `CheckpointVotes` selects them. */
export class CheckpointDownloads {
  readonly #votes = new CheckpointVotes()
  readonly #running = new Map<LeaseId, { readonly lease: LeaseRecord; readonly agreed: ReportedCheckpoint }>()

  /**
   * Records a checkpoint that the worker of `lease` reported. Returns whether the requester now starts to download that
   * checkpoint from the worker. A download starts only once enough replicas agree on the checkpoint.
   */
  report(
    state: CoordinatorState,
    lease: LeaseRecord,
    checkpoint: ReportedCheckpoint,
    now: Milliseconds,
  ): boolean {
    const agreed = this.#votes.add(state, lease, checkpoint, now)
    if (agreed !== undefined) this.#running.set(lease.id, { lease, agreed })
    return agreed !== undefined
  }

  /**
   * Finishes the download from the worker of this lease. Returns the event that tells the coordinator that the checkpoint is
   * stored, or undefined if no download was running.
   */
  end(
    id: LeaseId,
    now: Milliseconds,
  ): Omit<CoordinatorEvent & { type: 'checkpoint-stored' }, 'now'> | undefined {
    const download = this.#running.get(id)
    if (download === undefined) return undefined
    const { lease, agreed } = download
    this.#running.delete(id)
    this.#votes.downloaded(lease, now)
    const checkpoint = { ...agreed, fuel: `${agreed.fuel}`, bytes: CHECKPOINT_BYTES }
    return { type: 'checkpoint-stored', task: lease.task, checkpoint }
  }
}
