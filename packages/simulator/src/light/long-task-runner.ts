import type { Digest, Milliseconds } from '@askee/core'
import type { ReportedCheckpoint } from '@askee/requester/machines'
import { planNextCheckpoint, resolveWorkerInit, type WorkerLease } from '@askee/worker/machines'
import {
  CHECKPOINT_BYTES,
  CHECKPOINT_CPU_TIME,
  CHECKPOINT_TRANSFER_TIME,
  type DonatedTimeTracker,
  FUEL_PER_MILLISECOND,
  INVITATION_CPU_SHARE,
  type LongTasksInit,
} from '../shared/long-tasks.ts'

const POLICY = resolveWorkerInit({})

interface TaskProgress {
  readonly lease: WorkerLease
  readonly fuel: number
  readonly cpuTime: Milliseconds
}

/** The part of a task that is being computed, up to the checkpoint at the fuel count `target`. */
type Segment = TaskProgress & { readonly target: number }

/** Simulates long tasks on one machine, with the real checkpoint policy. Its checkpoints survive restarts. */
export class LongTaskRunner {
  readonly #init: LongTasksInit
  readonly #donated: DonatedTimeTracker
  /** Fuel per millisecond of CPU time. */
  readonly #rate: number
  /** The local checkpoint of each task, and whether its lease is resumed after a restart. */
  readonly #saved = new Map<string, TaskProgress & { isResumable: boolean }>()
  #segment: Segment | null = null

  /** @param speed this machine's speed, relative to the median machine */
  constructor(init: LongTasksInit, donated: DonatedTimeTracker, speed: number) {
    this.#init = init
    this.#donated = donated
    this.#rate = FUEL_PER_MILLISECOND * speed
  }

  /** Leases to resume after a restart. */
  resumableLeases(): WorkerLease[] {
    return [...this.#saved.values()].filter(({ isResumable }) => isResumable).map(({ lease }) => lease)
  }

  /**
   * Starts a task from this machine's own checkpoint or from the one that the requester offers, whichever is further along.
   * Returns the time until the next checkpoint.
   */
  begin(lease: WorkerLease, offered: ReportedCheckpoint | undefined): Milliseconds {
    const local = this.#saved.get(keyOf(lease)) ?? { fuel: 0, cpuTime: 0 }
    if (offered === undefined || offered.fuel <= local.fuel)
      return this.#plan(lease, local.fuel, local.cpuTime)
    return CHECKPOINT_TRANSFER_TIME + this.#plan(lease, Number(offered.fuel), offered.cpuTime)
  }

  /** Advances the task to its next checkpoint. `next` is the time until the one after that, or null if the task is complete. */
  advance(): { readonly report: ReportedCheckpoint; readonly next: Milliseconds | null } {
    const { lease, target } = this.#segment as Segment
    const cpuTime = this.#account(target)
    const report = { index: `${lease.task}/${target}` as Digest, fuel: BigInt(target), cpuTime }
    if (target >= this.#total) {
      this.#saved.delete(keyOf(lease))
      return { report, next: null }
    }
    const saving = this.#save(lease, target, cpuTime)
    return { report, next: saving + this.#plan(lease, target, cpuTime) }
  }

  /** Stops the running task, if there is one. `left` is the time that it still needed to reach its next checkpoint. */
  interrupt(left: Milliseconds, how: 'saved' | 'killed'): void {
    if (this.#segment === null) return
    const { lease, fuel, target } = this.#segment
    const reached = Math.max(fuel, Math.floor(target - left * INVITATION_CPU_SHARE * this.#rate))
    const cpuTime = this.#account(reached)
    if (how === 'saved' && reached > fuel) this.#save(lease, reached, cpuTime)
  }

  /** Ends a lease. The task's checkpoint is kept so that a later lease can resume from it, unless the task was cancelled. */
  release(id: WorkerLease['id'], reason: string): void {
    for (const [key, saved] of this.#saved) {
      if (saved.lease.id !== id) continue
      if (reason === 'cancelled') this.#saved.delete(key)
      else saved.isResumable = false
    }
  }

  /** Deletes all checkpoints when the consent ends. */
  erase(): void {
    this.#saved.clear()
  }

  get #total(): number {
    return this.#init.cpuTime * FUEL_PER_MILLISECOND
  }

  #plan(lease: WorkerLease, fuel: number, cpuTime: Milliseconds): Milliseconds {
    const last = fuel === 0 ? undefined : { fuel: BigInt(fuel), bytes: CHECKPOINT_BYTES, cpuTime }
    const { stopAt, period } = planNextCheckpoint(POLICY, last)
    const target = Math.min(this.#total, Number(stopAt), fuel + Math.ceil(period * this.#rate))
    this.#segment = { lease, fuel, cpuTime, target }
    return (target - fuel) / this.#rate / INVITATION_CPU_SHARE
  }

  /** Ends the running segment at the fuel count `reached`, and returns the task's total CPU time. */
  #account(reached: number): Milliseconds {
    const { lease, fuel, cpuTime } = this.#segment as Segment
    const spent = (reached - fuel) / this.#rate
    this.#donated.computed(lease.campaign, lease.task, { from: fuel, to: reached, cpuTime: spent })
    this.#segment = null
    return cpuTime + spent
  }

  /** Saves a checkpoint, and returns the time that this takes. */
  #save(lease: WorkerLease, fuel: number, cpuTime: Milliseconds): Milliseconds {
    if (this.#init.checkpoints === 'off') return 0
    this.#saved.set(keyOf(lease), { fuel, cpuTime, lease, isResumable: true })
    this.#donated.checkpointed()
    return CHECKPOINT_CPU_TIME / INVITATION_CPU_SHARE
  }
}

function keyOf({ campaign, task }: WorkerLease): string {
  return `${campaign}/${task}`
}
