import type { Milliseconds, Timers } from '@askee/core'
import { LARGE_MODULE_BYTES } from '@askee/wasm'
import { type CheckpointId, checkpointId } from './checkpoint.ts'
import type { Checkpoint, ExecutionLimits, SpooledCheckpoint } from './executor.ts'
import { linearMemoryLimit } from './memory-limit.ts'
import type { ProcessUsage, ReusableProcess, TaskProcess } from './task-process.ts'

/** How long a runner waits for another task. Tasks of a campaign follow each other within some milliseconds. */
const IDLE: Milliseconds = 1000
/** How long a runner that stopped at a checkpoint is kept for its task to resume. The agent stores the checkpoint meanwhile. */
const PAUSED_IDLE: Milliseconds = 30_000
/** How long the runner of a large module waits for another task, because recompiling the module takes seconds. */
const LARGE_MODULE_IDLE: Milliseconds = 300_000
/** Interval at which such a runner checks whether memory is short. */
const MEMORY_CHECK_PERIOD: Milliseconds = 2000
/** When a new runner must be started, at most this many idle runners are kept. A V8 runner uses about 50 MB. */
const MAX_IDLE_WHILE_STARTING = 2

/** Identifies the tasks that can share a runner, one after another. */
interface RunnerReuseKey {
  readonly series: string
  readonly module: Uint8Array
  readonly limits: ExecutionLimits
  /** The containment policy that the process was started with. It must match for a runner to be reused. */
  readonly policy: string
}

interface Waiting {
  readonly key: RunnerReuseKey
  readonly process: ReusableProcess
  readonly cancelEnd: () => void
  /** Id of the checkpoint at which the runner's task is paused. Undefined if the task has ended. */
  readonly pausedAt: CheckpointId | undefined
  /** Whether the runner can take another task. This becomes true once the previous task's resource usage has been read. */
  isReady: boolean
}

interface WarmRunnerPool {
  /** Wraps a newly started process for its first task. */
  serve(process: ReusableProcess, key: RunnerReuseKey): TaskProcess
  /** Returns the runner that is paused at `resumeFrom`, or else an idle runner for this kind of task. */
  next(key: RunnerReuseKey, resumeFrom?: Checkpoint | SpooledCheckpoint): TaskProcess | undefined
  /** Ends the idle runners of this series, or all idle runners. */
  end(series?: string): void
  /** Ends the idle runners, except those that hold a paused task. */
  endUnused(): void
}

/**
 * Keeps finished runners for the next task with the same series, module and limits, because starting a runner takes longer than
 * running a small task. Each task gets an instance in its initial state.
 *
 * A runner whose task stopped at the fuel count `stopAt` is kept too. Resuming the task in that runner reuses the compiled code,
 * which would take seconds to rebuild for a large program.
 */
export function createWarmRunnerPool(timers: Timers, isMemoryShort = (): boolean => false): WarmRunnerPool {
  let waiting: Waiting[] = []

  function drop(runner: Waiting): void {
    runner.cancelEnd()
    waiting = waiting.filter((one) => one !== runner)
  }

  function end(runner: Waiting): void {
    drop(runner)
    void runner.process.kill()
  }

  /** Returns a function that cancels the end. */
  function scheduleEnd(
    key: RunnerReuseKey,
    pausedAt: CheckpointId | undefined,
    onEnd: () => void,
  ): () => void {
    if (pausedAt !== undefined) return timers.after(PAUSED_IDLE, onEnd)
    if (!isCostly(key, pausedAt)) return timers.after(IDLE, onEnd)
    const cancelTimeout = timers.after(LARGE_MODULE_IDLE, onEnd)
    const cancelChecks = timers.every(MEMORY_CHECK_PERIOD, () => {
      if (isMemoryShort()) onEnd()
    })
    return () => {
      cancelTimeout()
      cancelChecks()
    }
  }

  function lease(process: ReusableProcess, key: RunnerReuseKey, start: Start): TaskProcess {
    return leaseProcess(process, start, (usage, pausedAt) => {
      const endRunner = () => end(runner)
      const cancelEnd = scheduleEnd(key, pausedAt, endRunner)
      const runner = { key, process, pausedAt, cancelEnd, isReady: false }
      void usage.then(() => {
        runner.isReady = !process.isGone
      })
      waiting.push(runner)
      // An idle runner must not send anything.
      process.listen({ onFrame: endRunner, onFault: endRunner })
    })
  }

  return {
    serve(process, key) {
      // These hold much memory, which the new task may need.
      waiting.filter((one) => isCostly(one.key, one.pausedAt)).forEach(end)
      waiting.slice(0, -MAX_IDLE_WHILE_STARTING).forEach(end)
      return lease(process, key, 'first')
    },
    next(key, resumeFrom) {
      // The latest is taken, so that surplus runners time out.
      const find = (pausedAt?: CheckpointId): Waiting | undefined =>
        waiting.findLast((one) => one.isReady && one.pausedAt === pausedAt && isSame(one.key, key))
      const found = (resumeFrom && find(checkpointId(resumeFrom))) ?? find()
      if (found === undefined) return undefined
      drop(found)
      return lease(found.process, key, found.pausedAt === undefined ? 'later' : 'continued')
    },
    end: (series) => waiting.filter(({ key }) => series === undefined || key.series === series).forEach(end),
    endUnused: () => waiting.filter(({ pausedAt }) => pausedAt === undefined).forEach(end),
  }
}

/** Whether replacing the runner would be slow, because it holds a paused task or a large compiled module. */
function isCostly({ module }: RunnerReuseKey, pausedAt: CheckpointId | undefined): boolean {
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
type OnFree = (usage: Promise<unknown>, pausedAt: CheckpointId | undefined) => void

/** Returns one task's use of a reusable process. Its `kill` frees the process instead, after a result or a checkpoint. */
function leaseProcess(process: ReusableProcess, start: Start, onFree: OnFree): TaskProcess {
  const earlierCpuTime = start === 'first' ? 0 : (process.used?.cpuTime ?? 0)
  let isClean = true
  let hasResult = false
  let resultBytes = 0
  let pausedAt: CheckpointId | undefined
  let ended: Promise<void> | null = null
  /** This task's final usage, saved when the process is released for reuse. */
  let finalUsage: ProcessUsage | null = null

  async function free(): Promise<void> {
    const usage = hasResult ? process.usageAfterResult() : process.usage()
    onFree(usage, pausedAt)
    finalUsage = await usage
  }

  return {
    pid: process.pid,
    exited: process.exited,
    get isGone() {
      return process.isGone
    },
    listen: ({ onFrame, onFault }) =>
      process.listen({
        onFrame(frame) {
          if (frame.name === 'result') resultBytes += frame.payload.byteLength
          hasResult = frame.name === 'result' && resultBytes >= (frame.totalBytes ?? 0)
          try {
            onFrame(frame)
          } catch (error) {
            isClean = false
            throw error
          }
        },
        onFault,
      }),
    allow: (caps) => process.allow(caps),
    send(name, ...parts) {
      // The runner has already loaded the module.
      if (name === 'load' && start === 'later') return
      if (start === 'continued' && ['load', 'input', 'checkpoint'].includes(name)) return
      if (name === 'suspend') isClean = false
      process.send(name, ...parts)
    },
    async sendStream(name, bytes, parts) {
      if (start !== 'continued') await process.sendStream(name, bytes, parts)
    },
    setReading: (isReading) => process.setReading(isReading),
    async freeze() {
      isClean = false
      await process.freeze()
    },
    thaw: () => process.thaw(),
    stoppedAt(checkpoint) {
      pausedAt = checkpointId(checkpoint)
    },
    kill() {
      ended ??= (hasResult || pausedAt !== undefined) && isClean ? free() : process.kill()
      return ended
    },
    async usage() {
      await ended
      const used = finalUsage ?? (await process.usage())
      return used && { ...used, cpuTime: Math.max(0, used.cpuTime - earlierCpuTime) }
    },
  }
}
