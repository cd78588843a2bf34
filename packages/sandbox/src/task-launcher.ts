import { AskeeError, errorText } from '@askee/core'
import type { ExecutionRequest, RunningTaskHandle } from './executor.ts'
import type { SparePool, SpareProcess } from './spare-pool.ts'
import { createFailedExecution, TaskExecution, type TaskExecutionComponents } from './task-execution.ts'
import type { TaskProcess } from './task-process.ts'
import { assertValidLimits, prepareTask } from './task-request.ts'

const REFILL_DELAY = 10

export interface TaskLauncherInit<P> {
  readonly pool: SparePool<P & SpareProcess>
  /**
   * Returns a key for the limits that this request's process must start with. Requests with equal keys can use the same spares.
   */
  kindOf(request: ExecutionRequest): string
  /** Returns a reusable process for this request, if there is one. Absent if processes are never reused. */
  next?(request: ExecutionRequest, kind: string): TaskProcess | undefined
  /** Wraps a started process as the `TaskProcess` that runs this request. */
  serve(process: P, request: ExecutionRequest, kind: string): TaskProcess
}

/** Validates execution requests and assigns them to processes. An executor creates one when it starts. */
export class TaskLauncher<P> {
  readonly #components: TaskExecutionComponents
  readonly #init: TaskLauncherInit<P>
  #isClosed = false

  constructor(components: TaskExecutionComponents, init: TaskLauncherInit<P>) {
    this.#components = components
    this.#init = init
  }

  /** @throws AskeeError `sandbox/limits`, `sandbox/stopped` */
  async execute(request: ExecutionRequest): Promise<RunningTaskHandle> {
    if (this.#isClosed) throw new AskeeError('sandbox/stopped', 'expected a started executor')
    assertValidLimits(request)
    const prepared = prepareTask(request)
    if ('code' in prepared) return createFailedExecution(prepared.code, prepared.message)
    const { pool, kindOf, next, serve } = this.#init
    const kind = kindOf(request)
    try {
      const known = next?.(request, kind)
      const process = known ?? serve(await pool.acquire(kind), request, kind)
      const execution = new TaskExecution(this.#components, { ...prepared, process, request })
      execution.begin()
      if (this.#isClosed) await execution.kill('the executor was stopped')
      else if (known === undefined) this.#refillAfter(execution, kind)
      return execution
    } catch (error) {
      return createFailedExecution('fault/start', errorText(error))
    }
  }

  /** Ends every process; resolves when they are gone. */
  async close(): Promise<void> {
    this.#isClosed = true
    await this.#init.pool.close()
  }

  /** Starts new spares after a delay, because spawning blocks the event loop and would hold up the current task. */
  #refillAfter(execution: RunningTaskHandle, kind: string): void {
    const { timers } = this.#components
    const refill = () => {
      cancel()
      if (!this.#isClosed) this.#init.pool.refill(kind)
    }
    const cancel = timers.after(REFILL_DELAY, refill)
    void execution.outcome.then(() => timers.after(0, refill))
  }
}
