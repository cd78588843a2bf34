import { errorText, type Milliseconds } from '@askee/core'
import type { ExecutionRequest, Executor, RunningTaskHandle } from './executor.ts'
import { SparePool, type SpareProcess, type StartingProcess, stoppedError } from './spare-pool.ts'
import { TaskExecution, type TaskExecutionComponents } from './task-execution.ts'
import type { Fault, ReusableProcess } from './task-process.ts'
import { assertValidLimits, prepareTask } from './task-request.ts'
import { createWarmRunnerPool } from './warm-runners.ts'

const REFILL_DELAY = 10

/** How an executor starts its processes and prepares them for a task. */
interface ProcessSource<P> {
  launch(kind: string): StartingProcess<P>
  /** Returns a key for the limits that a request's process must start with. Requests with equal keys can use the same spares. */
  kindOf(request: ExecutionRequest): string
  /** Returns a key for the limits that must match for a process to be reused. Default: the kind. */
  policyOf?(request: ExecutionRequest): string
  /** Prepares a started process to run this request. */
  serve(process: P, request: ExecutionRequest): ReusableProcess
  isReusable(process: P): boolean
}

export interface TaskLauncher extends Required<Pick<Executor, 'execute' | 'endSeries'>> {
  /** Ends every process; resolves when they are gone. */
  close(): Promise<void>
}

/** Validates execution requests and assigns them to new, spare or reused processes. An executor creates one when it starts. */
export function createTaskLauncher<P extends SpareProcess>(
  components: TaskExecutionComponents,
  options: { readonly spares?: number; readonly mostSpares?: number; readonly spareIdle?: Milliseconds },
  { launch, kindOf, policyOf, serve, isReusable }: ProcessSource<P>,
): TaskLauncher {
  const { timers } = components
  const { spares = 1, mostSpares = 0, spareIdle = 30_000 } = options
  const pool = new SparePool(timers, { launch, spares, mostSpares, spareIdle })
  const warm = createWarmRunnerPool(timers, components.isMemoryShort)
  let isClosed = false

  /** Starts new spares after a delay, because spawning blocks the event loop and would hold up the current task. */
  function refillAfter(execution: RunningTaskHandle, kind: string): void {
    const refill = () => {
      cancel()
      if (!isClosed) pool.refill(kind)
    }
    const cancel = timers.after(REFILL_DELAY, refill)
    void execution.outcome.then(() => timers.after(0, refill))
  }

  return {
    async execute(request) {
      if (isClosed) throw stoppedError()
      assertValidLimits(request)
      const prepared = prepareTask(request)
      if ('code' in prepared) return createFailedExecution(prepared)
      const kind = kindOf(request)
      const { series, module, limits } = request
      const key =
        series === undefined ? undefined : { series, module, limits, policy: policyOf?.(request) ?? kind }
      try {
        const reused = key && warm.next(key, request.resumeFrom ?? request.resumeFromSpool)
        let process = reused
        if (process === undefined) {
          const acquired = await pool.acquire(kind)
          const served = serve(acquired, request)
          process = key && isReusable(acquired) ? warm.serve(served, key) : served
        }
        const execution = new TaskExecution(components, { ...prepared, process, request })
        execution.begin()
        if (isClosed) await execution.kill('the executor was stopped')
        else if (reused === undefined) refillAfter(execution, kind)
        return execution
      } catch (error) {
        return createFailedExecution({ code: 'fault/start', message: errorText(error) })
      }
    },
    endSeries: (series) => (series === undefined ? warm.endUnused() : warm.end(series)),
    async close() {
      warm.end()
      isClosed = true
      await pool.close()
    },
  }
}

/** Returns an execution that failed before it was given a process. */
function createFailedExecution(fault: Fault): RunningTaskHandle {
  const ignore = async () => undefined
  return {
    outcome: Promise.resolve({ kind: 'fault', ...fault }),
    freeze: ignore,
    thaw: ignore,
    kill: ignore,
    checkpoint: ignore,
    usage: async () => ({ cpuTime: 0, wallTime: 0, frozenTime: 0, peakMemoryBytes: 0 }),
  }
}
