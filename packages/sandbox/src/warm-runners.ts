import type { Milliseconds, Timers } from '@askee/core'
import { checkpointId } from './checkpoint.ts'
import type { Checkpoint, ExecutionLimits } from './executor.ts'
import type { FrameName, FrameSizeLimits } from './frames.ts'
import { linearMemoryLimit } from './memory-limit.ts'
import type { ProcessUsage, ReusableProcess, RunnerListener, TaskProcess } from './task-process.ts'

/** How long a runner waits for another task. Tasks of a campaign follow each other within some milliseconds. */
const IDLE: Milliseconds = 1000
/** How long a runner that stopped at a checkpoint is kept for its task to resume. The agent stores the checkpoint meanwhile. */
const PAUSED_IDLE: Milliseconds = 30_000
/** An idle runner is kept longer if its module is at least this large, because recompiling the module takes seconds. */
const LARGE_MODULE_BYTES = 64 * 1024 * 1024
/** When a new runner must be started, at most this many idle runners are kept. A V8 runner uses about 50 MB. */
const MAX_IDLE_WHILE_STARTING = 2

/** Identifies the tasks that can share a runner, one after another. */
export interface RunnerReuseKey {
  readonly series: string
  readonly module: Uint8Array
  readonly limits: ExecutionLimits
  /** The containment policy that the process was started with. It must match for a runner to be reused. */
  readonly policy: string
}

interface Waiting {
  readonly kind: RunnerReuseKey
  readonly process: ReusableProcess
  readonly cancelEnd: () => void
  /** Id of the checkpoint at which the runner's task is paused. Undefined if the task has ended. */
  readonly pausedAt: string | undefined
  /** Whether the runner can take another task. This becomes true once the previous task's resource usage has been read. */
  isReady: boolean
}

/**
 * Keeps finished runners for the next task with the same series, module and limits, because starting a runner takes longer than
 * running a small task. Each task gets a fresh instance and memory.
 *
 * A runner whose task stopped at the fuel count `stopAt` is kept too. Resuming the task in that runner reuses the compiled code,
 * which would take seconds to rebuild for a large program.
 */
export class WarmRunnerPool {
  readonly #timers: Timers
  #waiting: Waiting[] = []

  constructor(timers: Timers) {
    this.#timers = timers
  }

  /** Wraps a newly started process for its first task. */
  serve(process: ReusableProcess, kind: RunnerReuseKey): TaskProcess {
    // These hold much memory, which the new task may need.
    for (const one of this.#waiting.filter(({ kind, pausedAt }) => isCostly(kind, pausedAt))) this.#end(one)
    for (const one of this.#waiting.slice(0, -MAX_IDLE_WHILE_STARTING)) this.#end(one)
    return this.#turn(process, kind, 'first')
  }

  /** Returns the runner that is paused at `resumeFrom`, or else an idle runner for this kind of task. */
  next(kind: RunnerReuseKey, resumeFrom?: Checkpoint): TaskProcess | undefined {
    // The latest is taken, so that surplus runners time out.
    const find = (pausedAt?: string): Waiting | undefined =>
      this.#waiting.findLast((one) => one.isReady && one.pausedAt === pausedAt && isSame(one.kind, kind))
    const found = (resumeFrom && find(checkpointId(resumeFrom))) ?? find()
    if (found === undefined) return undefined
    this.#drop(found)
    return this.#turn(found.process, kind, found.pausedAt === undefined ? 'later' : 'continued')
  }

  /** Ends the idle runners of this series, or all idle runners. */
  end(series?: string): void {
    for (const one of [...this.#waiting]) {
      if (series === undefined || one.kind.series === series) this.#end(one)
    }
  }

  #turn(process: ReusableProcess, kind: RunnerReuseKey, start: Start): ProcessLease {
    return new ProcessLease(process, start, (usage, pausedAt) => this.#keep(process, kind, usage, pausedAt))
  }

  #keep(
    process: ReusableProcess,
    kind: RunnerReuseKey,
    usage: Promise<unknown>,
    pausedAt: string | undefined,
  ): void {
    const end = () => this.#end(waiting)
    const cancelEnd = this.#timers.after(isCostly(kind, pausedAt) ? PAUSED_IDLE : IDLE, end)
    const waiting = { kind, process, pausedAt, cancelEnd, isReady: false }
    void usage.then(() => {
      waiting.isReady = !process.isGone
    })
    this.#waiting.push(waiting)
    // An idle runner must not send anything.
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

/** Whether replacing the runner would be slow, because it holds a paused task or a large compiled module. */
function isCostly({ module }: RunnerReuseKey, pausedAt: string | undefined): boolean {
  return pausedAt !== undefined || module.byteLength >= LARGE_MODULE_BYTES
}

function isSame(one: RunnerReuseKey, other: RunnerReuseKey): boolean {
  return (
    one.series === other.series &&
    // Comparing by identity is enough: callers keep one copy of a module for all its tasks.
    one.module === other.module &&
    one.policy === other.policy &&
    one.limits.fuel === other.limits.fuel &&
    linearMemoryLimit(one.limits) === linearMemoryLimit(other.limits)
  )
}

/** How a task starts: in a new process, in a process that ran other tasks, or by continuing where it paused. */
type Start = 'first' | 'later' | 'continued'
type OnFree = (usage: Promise<unknown>, pausedAt: string | undefined) => void

/** One task's use of a reusable process. */
class ProcessLease implements TaskProcess {
  readonly #process: ReusableProcess
  readonly #start: Start
  readonly #onFree: OnFree
  /** CPU time used by earlier tasks in this process. */
  readonly #before: Milliseconds
  #isClean = true
  #hasResult = false
  #pausedAt: string | undefined
  #end: Promise<void> | null = null
  /** This task's final usage, saved when the process is released for reuse. */
  #used: ProcessUsage | null = null

  constructor(process: ReusableProcess, start: Start, onFree: OnFree) {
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

  allow(caps: FrameSizeLimits): void {
    this.#process.allow(caps)
  }

  send(name: FrameName, ...parts: readonly Uint8Array[]): void {
    // The runner has already loaded the module.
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

  /** Kills the process. If the task ended with a result or a checkpoint, the process is kept for reuse instead. */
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
