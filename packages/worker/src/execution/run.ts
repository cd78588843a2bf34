import {
  AskeeError,
  type Clock,
  type Fuel,
  type LeaseId,
  type Milliseconds,
  type Timestamp,
} from '@askee/core'
import type { WorkerLease } from '../leases/lease.ts'
import type { LeaseManager } from '../leases/lease-manager.ts'

type Context = { readonly leases: LeaseManager; readonly clock: Clock }

/** One attempt at a lease's task, or one replay of it. It owns the signals that stop the task's processes, and their slot. */
export class Run {
  readonly lease: WorkerLease
  /** When the running task will reach its time limit. */
  ends: Timestamp | null = null
  /** The task's fuel and CPU time at the last poll, and its CPU time limit on this node. */
  position?: { readonly fuel: Fuel; readonly cpuTime: Milliseconds; readonly limit: Milliseconds }
  /** Called when the run's last process has exited, before another run can get the slot. */
  onExit = (): void => {}
  readonly #context: Context
  readonly #stop = new AbortController()
  readonly #kill = new AbortController()
  #slot: 'none' | 'held' | PromiseWithResolvers<void> = 'none'

  constructor(context: Context, lease: WorkerLease) {
    this.#context = context
    this.lease = lease
  }

  /** Aborts when the run must stop. Its task may first save a checkpoint or finish, until `killSignal` aborts too. */
  get signal(): AbortSignal {
    return this.#stop.signal
  }

  get killSignal(): AbortSignal {
    return this.#kill.signal
  }

  get hasSlot(): boolean {
    return this.#slot === 'held'
  }

  /** Whether the lease has not ended. Its id is not enough, because a requester could reuse it. */
  get isLeased(): boolean {
    return this.#context.leases.get(this.lease.id) === this.lease
  }

  suspend(reason: AskeeError = new AskeeError('compute/interrupted', 'the task was suspended')): void {
    this.#stop.abort(reason)
    if (typeof this.#slot === 'string') return
    this.#slot.reject(reason)
    this.#slot = 'none'
  }

  kill(reason: AskeeError): void {
    this.#kill.abort(reason)
    this.suspend(reason)
  }

  /** Resolves when the run has a slot. @throws the reason for which the run was stopped */
  async takeSlot(type: 'ready' | 'replay-ready'): Promise<void> {
    this.signal.throwIfAborted()
    if (this.hasSlot) return
    const slot = Promise.withResolvers<void>()
    this.#slot = slot
    this.#context.leases.step({ type, now: this.#context.clock.now(), lease: this.lease.id })
    await slot.promise
    this.signal.throwIfAborted()
  }

  /** Hands the run its slot. Returns false if it is not waiting for one. */
  grant(): boolean {
    if (typeof this.#slot === 'string') return false
    this.#slot.resolve()
    this.#slot = 'held'
    return true
  }

  /** Returns the slot, if the run holds one. No process of the run may be left. */
  releaseSlot(): void {
    if (!this.hasSlot) return
    this.#slot = 'none'
    this.onExit()
    this.#context.leases.step({ type: 'released', now: this.#context.clock.now(), lease: this.lease.id })
  }
}

/** Holds each lease's run until it has ended. A lease has at most one. */
export class RunRegistry {
  readonly #context: Context
  readonly #runs = new Map<LeaseId, { readonly run: Run; readonly ended: Promise<void> }>()

  constructor(context: Context) {
    this.#context = context
  }

  get size(): number {
    return this.#runs.size
  }

  get(lease: LeaseId): Run | undefined {
    return this.#runs.get(lease)?.run
  }

  /** Resolves when the lease's run has ended. Returns undefined if there is none. */
  ended(lease: LeaseId): Promise<void> | undefined {
    return this.#runs.get(lease)?.ended
  }

  /** Calls `work` with a new run, which ends when `work` settles. @throws AskeeError `compute/busy` if the lease has a run */
  async start<T>(lease: WorkerLease, work: (run: Run) => Promise<T>): Promise<T> {
    if (this.#runs.has(lease.id)) throw new AskeeError('compute/busy', 'the task is still being computed')
    const run = new Run(this.#context, lease)
    const { promise: ended, resolve } = Promise.withResolvers<void>()
    this.#runs.set(lease.id, { run, ended })
    try {
      return await work(run)
    } finally {
      this.#runs.delete(lease.id)
      resolve()
      run.releaseSlot()
    }
  }

  /** Passes on a slot that the scheduler has granted, or returns it if the run was stopped while it waited. */
  grant(lease: LeaseId): void {
    const { leases, clock } = this.#context
    if (!this.get(lease)?.grant()) leases.step({ type: 'released', now: clock.now(), lease })
  }

  /** Kills the runs under these consents, including those that are saving a checkpoint. */
  kill(consents: readonly string[], reason: AskeeError): void {
    for (const { run } of this.#under(consents)) run.kill(reason)
  }

  /** Resolves when the current runs under these consents (by default all) have ended. */
  async settled(consents?: readonly string[]): Promise<void> {
    await Promise.all(this.#under(consents).map(({ ended }) => ended))
  }

  #under(consents: readonly string[] | undefined) {
    return [...this.#runs.values()].filter(({ run }) => consents?.includes(run.lease.consent) ?? true)
  }
}
