import type { ExecutionOutcome, ExecutionRequest, Executor, RunningTaskHandle } from '@askee/sandbox'

/** What the CPUs of a crowd have done so far. */
export interface CpuTotals {
  /** Volunteers that have started at least one task. */
  readonly volunteers: number
  readonly running: number
  readonly started: number
  readonly killed: number
  /** The time for which tasks have occupied a slot, in milliseconds. Killed tasks do not count. */
  readonly busyTime: number
}

/** Task durations vary by this fraction in both directions, so that the volunteers do not run in step. */
const SPREAD = 0.2

/**
 * Pretends the computation of many volunteers in one process. The first task runs in a real sandbox, and every task returns
 * its result after a delay. All tasks must therefore have the same output and use the same fuel.
 */
export class PretendedCpus {
  #duration: number
  readonly #volunteers = new Set<Executor>()
  readonly #running = new Set<{ readonly began: number; finish(): void }>()
  #sandbox: Executor | undefined
  #sandboxStarted: Promise<void> | undefined
  #result: Promise<ExecutionOutcome> | undefined
  #started = 0
  #killed = 0
  #completedTime = 0

  /** @param duration the average time of a task, in milliseconds */
  constructor(duration: number) {
    this.#duration = duration
  }

  /** Replaces one volunteer's executor. */
  wrap(own: Executor): Executor {
    this.#sandbox ??= own
    const sandbox = this.#sandbox
    return {
      describe: () => sandbox.describe(),
      start: (signal) => (this.#sandboxStarted ??= sandbox.start(signal)),
      stop: async () => {},
      execute: async (request) => {
        this.#volunteers.add(own)
        return this.#execute(sandbox, request)
      },
    }
  }

  /** Ends all running tasks with their result, and later ones without a delay. */
  finishTasks(): void {
    this.#duration = 0
    for (const task of this.#running) task.finish()
  }

  totals(): CpuTotals {
    const now = performance.now()
    return {
      volunteers: this.#volunteers.size,
      running: this.#running.size,
      started: this.#started,
      killed: this.#killed,
      busyTime: this.#running.values().reduce((sum, { began }) => sum + now - began, this.#completedTime),
    }
  }

  #execute(sandbox: Executor, request: ExecutionRequest): RunningTaskHandle {
    const { module, input, limits } = request
    this.#result ??= sandbox.execute({ module, input, limits }).then(({ outcome }) => outcome)
    const result = this.#result
    const duration = this.#duration * (1 + SPREAD * (2 * Math.random() - 1))
    const { promise: outcome, resolve } = Promise.withResolvers<ExecutionOutcome>()
    const task = { began: performance.now(), finish: () => void result.then(resolve) }
    const timer = setTimeout(task.finish, duration)
    this.#started++
    this.#running.add(task)
    void outcome.then(({ kind }) => {
      clearTimeout(timer)
      this.#running.delete(task)
      if (kind === 'killed') this.#killed++
      else this.#completedTime += duration
    })
    return {
      outcome,
      freeze: async () => {},
      thaw: async () => {},
      checkpoint: async () => {},
      kill: async (reason) => resolve({ kind: 'killed', reason }),
      async usage() {
        const wallTime = performance.now() - task.began
        const cpuTime = (wallTime * (limits.cpuPercent ?? 100)) / 100
        return { cpuTime, wallTime, frozenTime: 0, peakMemoryBytes: 0 }
      },
    }
  }
}
