import { AskeeError, type Milliseconds, type Timers } from '@askee/core'
import type { TaskProcess } from './task-process.ts'

export const stoppedError = (): AskeeError => new AskeeError('sandbox/stopped', 'expected a started executor')

/** A process that can be started in advance. */
export type SpareProcess = Pick<TaskProcess, 'isGone' | 'exited' | 'kill'>

/** A process that is starting up. */
export interface StartingProcess<P> {
  readonly process: P
  /** Resolves when the process is ready for a task. If start-up fails, it rejects with an AskeeError after the process exits. */
  readonly ready: Promise<void>
}

export interface SparePoolInit<P> {
  /** Starts a process. `kind` identifies the resource limits that the process starts with. */
  launch(kind: string): StartingProcess<P>
  /** Number of processes to start in advance after the first task. */
  readonly spares: number
  /** The maximum number of spares. The pool grows by one whenever a task finds no spare ready. Default: `spares`. */
  readonly mostSpares?: number
  readonly spareIdle: Milliseconds
}

/**
 * Starts processes and keeps a few unused ones (spares) ready. An acquired process is never returned to the pool.
 *
 * A process's kind is the set of limits that it starts with. All spares are of one kind, because consecutive tasks usually belong
 * to one campaign. After a change of kind, no spare is started until two consecutive tasks need the same kind.
 */
export class SparePool<P extends SpareProcess> {
  readonly #timers: Timers
  readonly #init: SparePoolInit<P>
  readonly #spares: StartingProcess<P>[] = []
  readonly #alive = new Set<P>()
  /** The spare processes that are ready for a task. */
  readonly #ready = new WeakSet<StartingProcess<P>>()
  #kind = ''
  /** The kind of process that the most recent task needed. */
  #latest: string | null = null
  /** Whether the last two tasks needed different kinds of process. */
  #isMixed = false
  #wanted: number
  #isClosed = false
  #cancelIdle = (): void => {}

  constructor(timers: Timers, init: SparePoolInit<P>) {
    this.#timers = timers
    this.#init = init
    this.#wanted = init.spares
  }

  /** Returns a ready process of this kind, a spare if possible. Throws `sandbox/stopped`, or the error from `launch`. */
  async acquire(kind: string): Promise<P> {
    this.#isMixed = this.#latest !== null && this.#latest !== kind
    this.#latest = kind
    const spare = kind === this.#kind ? this.#nextSpare() : undefined
    if (spare !== undefined) {
      const isReady = await spare.ready.then(
        () => !spare.process.isGone,
        () => false,
      )
      if (isReady) return spare.process
    }
    // The pool may have been closed meanwhile.
    if (this.#isClosed) throw stoppedError()
    const fresh = this.#launch(kind)
    await fresh.ready
    return fresh.process
  }

  /** Picks the first ready spare, or else the one that will be ready first. */
  #nextSpare(): StartingProcess<P> | undefined {
    const ready = this.#spares.findIndex((spare) => this.#ready.has(spare))
    if (ready >= 0) return this.#spares.splice(ready, 1)[0]
    this.#wanted = Math.min(this.#wanted + 1, Math.max(this.#init.spares, this.#init.mostSpares ?? 0))
    return this.#spares.shift()
  }

  /** Replenishes the spares and resets their idle timeout. Does nothing while tasks vary in kind: spares would go unused. */
  refill(kind: string): void {
    if (this.#isMixed) return
    if (kind !== this.#kind) this.#dismissSpares()
    this.#kind = kind
    this.#cancelIdle()
    this.#cancelIdle = this.#timers.after(this.#init.spareIdle, () => this.#dismissSpares())
    while (this.#spares.length < this.#wanted) {
      const spare = this.#launch(kind)
      this.#spares.push(spare)
      const drop = () => {
        const index = this.#spares.indexOf(spare)
        if (index >= 0) this.#spares.splice(index, 1)
      }
      spare.ready.then(() => this.#ready.add(spare), drop)
      void spare.process.exited.then(drop)
    }
  }

  /** Kills all processes, including those in use, and resolves when they have exited. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#cancelIdle()
    this.#spares.length = 0
    await Promise.all([...this.#alive].flatMap((one) => [one.kill(), one.exited]))
  }

  #dismissSpares(): void {
    this.#wanted = this.#init.spares
    for (const spare of this.#spares.splice(0)) void spare.process.kill()
  }

  #launch(kind: string): StartingProcess<P> {
    const starting = this.#init.launch(kind)
    this.#alive.add(starting.process)
    void starting.process.exited.then(() => this.#alive.delete(starting.process))
    return starting
  }
}
