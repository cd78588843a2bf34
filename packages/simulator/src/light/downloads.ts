import type { LeaseId, Milliseconds } from '@askee/core'
import {
  type AuthoredCheckpoint,
  CheckpointVotes,
  type CoordinatorEvent,
  type CoordinatorState,
  type LeaseRecord,
  type ReportedCheckpoint,
} from '@askee/requester/machines'
import { CHECKPOINT_BYTES } from '../shared/long-tasks.ts'

/** Simulates a requester's downloads of the checkpoints on which replicas agree. The real `CheckpointVotes` selects them. */
export class CheckpointDownloads {
  readonly #votes = new CheckpointVotes()
  readonly #running = new Map<LeaseId, { readonly lease: LeaseRecord; readonly agreed: AuthoredCheckpoint }>()

  /** Records a reported checkpoint. Returns whether its download starts, which requires that enough replicas agree on it. */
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

  /** Finishes the download for this lease, if there is one, and returns the event for the coordinator. */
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
