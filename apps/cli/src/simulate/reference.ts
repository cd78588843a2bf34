import { availableParallelism } from 'node:os'
import { AskeeError } from '@askee/core'
import type { ExecutionLimits, Executor, TaskResult } from '@askee/sandbox'
import { instrument } from '@askee/wasm'

/** The series name of all local runs that compute expected results. Sharing one series lets them reuse a runner process. */
const SERIES = 'references'
/**
 * A time limit so long that it never applies. The fuel limit already ends every run, and elapsed time is unreliable while a
 * simulation loads the machine.
 */
const WALL_MS = 24 * 3_600_000

/** Computes the expected results of a list of inputs by running the tasks locally. */
export interface ExpectedResultSource {
  run(inputs: readonly Uint8Array[]): Promise<readonly TaskResult[]>
}

/** Computes expected results locally. Concurrency is limited, because the simulated volunteers use the same CPUs. */
export class ReferenceRunner {
  readonly #executor: Executor
  readonly #waiting: (() => void)[] = []
  #free = availableParallelism()

  /** @param executor must be started before the first run */
  constructor(executor: Executor) {
    this.#executor = executor
  }

  /** @throws AskeeError `wasm/*` when the module is refused */
  of(module: Uint8Array, limits: ExecutionLimits): ExpectedResultSource {
    const { bytes } = instrument(module, { abi: 'askee', maxMemoryBytes: limits.memoryBytes })
    const runOne = async (input: Uint8Array): Promise<TaskResult> => {
      const request = { module: bytes, input, limits: { ...limits, wallTime: WALL_MS }, series: SERIES }
      const outcome = await (await this.#executor.execute(request)).outcome
      if (outcome.kind === 'completed') return outcome.result
      throw new AskeeError('simulate/reference', `the reference run failed: ${JSON.stringify(outcome)}`)
    }
    return { run: (inputs) => Array.fromAsync(inputs, (input) => this.#withSlot(() => runOne(input))) }
  }

  async #withSlot<T>(run: () => Promise<T>): Promise<T> {
    if (this.#free > 0) this.#free--
    else await new Promise<void>((resolve) => this.#waiting.push(resolve))
    try {
      return await run()
    } finally {
      const next = this.#waiting.shift()
      if (next === undefined) this.#free++
      else next()
    }
  }
}
