import type { Milliseconds, Timers } from '@askee/core'
import { checkpointId } from './checkpoint.ts'
import type { Checkpoint, ExecutionLimits } from './executor.ts'
import type { FrameCaps, FrameName } from './frames.ts'
import { linearMemoryLimit } from './memory-limit.ts'
import type { LastingProcess, ProcessUsage, RunnerListener, TaskProcess } from './task-process.ts'

/** How long a runner waits for another task. Tasks of a campaign follow each other within some milliseconds. */
const IDLE: Milliseconds = 1000
/** How long a runner that stopped at a checkpoint waits to continue. Its caller stores the checkpoint meanwhile. */
const PAUSED_IDLE: Milliseconds = 30_000
/** How many may wait while another is started for a task that none of them can take. One of V8 holds some 50 MB. */
const WAITING_BESIDE_NEW = 2

/** Tasks that a runner may take one after the other. */
export interface TaskKind {
  readonly series: string
  readonly module: Uint8Array
  readonly limits: ExecutionLimits
  /** What the process is held to, beside `limits`. */
  readonly policy: string
}

interface Waiting {
  readonly kind: TaskKind
  readonly process: LastingProcess
  readonly cancelEnd: () => void
  /** The checkpoint at which its task is paused; undefined when that task has ended. */
  readonly pausedAt: string | undefined
  /** Whether the usage of the previous task has been read. */
  isReady: boolean
}

/**
 * Runners that have said a result and wait for the next task of the same series, module and limits. To start one takes some
 * milliseconds of a processor, with V8 many, a small task far less. The runner makes an instance with a memory of its own for every task.
 * A runner that stopped at `stopAt` waits too: continuing in it keeps the compiled code, which takes seconds to rebuild for a large program.
 */
export class WarmRunners {
  readonly #timers: Timers
  #waiting: Waiting[] = []

  constructor(timers: Timers) {
    this.#timers = timers
  }

  /** A process that was just started, as that of one task. */
  serve(process: LastingProcess, kind: TaskKind): TaskProcess {
    // A paused runner still holds its task's memory, which the new task may need.
    for (const one of this.#waiting.filter(({ pausedAt }) => pausedAt !== undefined)) this.#end(one)
    for (const one of this.#waiting.slice(0, -WAITING_BESIDE_NEW)) this.#end(one)
    return this.#turn(process, kind, 'first')
  }

  /** The runner that is paused at `resumeFrom`, or else one that waits for a task of this kind. */
  next(kind: TaskKind, resumeFrom?: Checkpoint): TaskProcess | undefined {
    // The latest is taken, so that surplus runners time out.
    const find = (pausedAt?: string): Waiting | undefined =>
      this.#waiting.findLast((one) => one.isReady && one.pausedAt === pausedAt && isSame(one.kind, kind))
    const found = (resumeFrom && find(checkpointId(resumeFrom))) ?? find()
    if (found === undefined) return undefined
    this.#drop(found)
    return this.#turn(found.process, kind, found.pausedAt === undefined ? 'later' : 'continued')
  }

  /** Ends those that wait for another task of this series, or of any. */
  end(series?: string): void {
    for (const one of [...this.#waiting]) {
      if (series === undefined || one.kind.series === series) this.#end(one)
    }
  }

  #turn(process: LastingProcess, kind: TaskKind, start: Start): Turn {
    return new Turn(process, start, (usage, pausedAt) => this.#keep(process, kind, usage, pausedAt))
  }

  #keep(
    process: LastingProcess,
    kind: TaskKind,
    usage: Promise<unknown>,
    pausedAt: string | undefined,
  ): void {
    const end = () => this.#end(waiting)
    const cancelEnd = this.#timers.after(pausedAt === undefined ? IDLE : PAUSED_IDLE, end)
    const waiting = { kind, process, pausedAt, cancelEnd, isReady: false }
    void usage.then(() => {
      waiting.isReady = !process.isGone
    })
    this.#waiting.push(waiting)
    // It has nothing to say now.
    process.listen({ onFrame: end, onFault: end })
  }

  #end(waiting: Waiting): void {
    this.#drop(waiting)
    void waiting.process.kill()
  }

  #drop(waiting: Waiting): void {
    waiting.cancelEnd()
    this.#waiting = this.#waiting.filter((one) => one !== waiting)
  }
}

function isSame(one: TaskKind, other: TaskKind): boolean {
  return (
    one.series === other.series &&
    // The same bytes at the same place: who runs many tasks of a module has it once.
    one.module === other.module &&
    one.policy === other.policy &&
    one.limits.fuel === other.limits.fuel &&
    linearMemoryLimit(one.limits) === linearMemoryLimit(other.limits)
  )
}

/** Whether a process is new, has run another task, or is paused in this one. */
type Start = 'first' | 'later' | 'continued'
type OnFree = (usage: Promise<unknown>, pausedAt: string | undefined) => void

/** A process for the time of one task. */
class Turn implements TaskProcess {
  readonly #process: LastingProcess
  readonly #start: Start
  readonly #onFree: OnFree
  /** Processor time of the tasks before. */
  readonly #before: Milliseconds
  #isClean = true
  #hasResult = false
  #pausedAt: string | undefined
  #end: Promise<void> | null = null
  /** After the end, when the process went on to the next task. */
  #used: ProcessUsage | null = null

  constructor(process: LastingProcess, start: Start, onFree: OnFree) {
    this.#process = process
    this.#start = start
    this.#onFree = onFree
    this.#before = start === 'first' ? 0 : (process.used?.cpuTime ?? 0)
  }

  get pid(): number | undefined {
    return this.#process.pid
  }

  get isGone(): boolean {
    return this.#process.isGone
  }

  get exited(): Promise<void> {
    return this.#process.exited
  }

  listen({ onFrame, onFault }: RunnerListener): void {
    this.#process.listen({
      onFrame: (frame) => {
        this.#hasResult = frame.name === 'result'
        try {
          onFrame(frame)
        } catch (error) {
          this.#isClean = false
          throw error
        }
      },
      onFault,
    })
  }

  allow(caps: FrameCaps): void {
    this.#process.allow(caps)
  }

  send(name: FrameName, ...parts: readonly Uint8Array[]): void {
    // It has the module.
    if (name === 'load' && this.#start === 'later') return
    if (this.#start === 'continued' && ['load', 'input', 'checkpoint'].includes(name)) return
    if (name === 'suspend') this.#isClean = false
    this.#process.send(name, ...parts)
  }

  async freeze(): Promise<void> {
    this.#isClean = false
    await this.#process.freeze()
  }

  thaw(): Promise<void> {
    return this.#process.thaw()
  }

  stoppedAt(checkpoint: Checkpoint): void {
    this.#pausedAt = checkpointId(checkpoint)
  }

  /** After a result or a checkpoint the process is kept instead. */
  kill(): Promise<void> {
    this.#end ??=
      (this.#hasResult || this.#pausedAt !== undefined) && this.#isClean ? this.#free() : this.#process.kill()
    return this.#end
  }

  async usage(): Promise<ProcessUsage | null> {
    await this.#end
    const used = this.#used ?? (await this.#process.usage())
    return used === null ? null : { ...used, cpuTime: Math.max(0, used.cpuTime - this.#before) }
  }

  async #free(): Promise<void> {
    const usage = this.#hasResult ? this.#process.usageAfterResult() : this.#process.usage()
    this.#onFree(usage, this.#pausedAt)
    this.#used = await usage
  }
}
