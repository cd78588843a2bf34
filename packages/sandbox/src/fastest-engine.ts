import type { Digest, Milliseconds } from '@askee/core'
import type { EngineDescription, ExecutionRequest, Executor, RunningTaskHandle } from './executor.ts'

/**
 * An instrumented module of this many bytes or more counts as large, and runs on V8, which compiles lazily. wasmtime compiles the
 * whole module before the first task, at over a second of CPU time per MiB, and does not cache code above 8 MiB.
 * `test/bench/program-engines.ts` measures this.
 */
const LARGE_MODULE = 512 * 1024

/** Tasks that use at least this much CPU time run on V8, because V8's faster code then makes up for its slower start. */
const LONG_TASK: Milliseconds = 2000
/** Until a module's CPU time has been measured, its tasks count as long if their time limit exceeds this value. */
const SHORT_TIME_LIMIT: Milliseconds = 600_000

const ON_V8 =
  'large programs and long tasks run in V8, with the same containment except as listed in docs/security/containment.md'

/**
 * Runs each task on the engine that is expected to finish it sooner: V8 for large modules and long tasks, otherwise wasmtime,
 * which starts faster. `describe()` reports wasmtime, and requests with `engine: 'described'` always run on wasmtime.
 */
export class FastestEngineExecutor implements Executor {
  readonly #wasmtime: Executor
  readonly #startV8: () => Promise<Executor | null>
  /** CPU time of each module's last task. The key is the module's byte array, which callers reuse for all of its tasks. */
  readonly #lastCpuTime = new WeakMap<Uint8Array, Milliseconds>()
  /** The V8 executor, started on first use. Resolves to null if V8 cannot be sandboxed. */
  #v8: Promise<Executor | null> | undefined

  constructor(wasmtime: Executor, startV8: () => Promise<Executor | null>) {
    this.#wasmtime = wasmtime
    this.#startV8 = startV8
  }

  start(signal?: AbortSignal): Promise<void> {
    return this.#wasmtime.start(signal)
  }

  async stop(): Promise<void> {
    const v8 = await this.#v8
    this.#v8 = undefined
    await Promise.all([this.#wasmtime.stop(), v8?.stop()])
  }

  describe(): EngineDescription {
    const { layers, ...rest } = this.#wasmtime.describe()
    return { ...rest, layers: [...layers, ON_V8] }
  }

  async execute(request: ExecutionRequest): Promise<RunningTaskHandle> {
    const execution = await (await this.#executorFor(request)).execute(request)
    const { module } = request
    const isWhole = request.resumeFrom === undefined
    void execution.outcome.then(async ({ kind }) => {
      if (kind === 'completed' && isWhole) {
        this.#lastCpuTime.set(module, (await execution.usage()).cpuTime)
      } else if (kind === 'checkpointed') this.#lastCpuTime.set(module, LONG_TASK)
    })
    return execution
  }

  endSeries(series: string): void {
    this.#wasmtime.endSeries?.(series)
    void this.#v8?.then((v8) => v8?.endSeries?.(series))
  }

  async forget(module: Digest): Promise<void> {
    await this.#wasmtime.forget?.(module)
  }

  async keptBytes(module: Digest): Promise<number> {
    return (await this.#wasmtime.keptBytes?.(module)) ?? 0
  }

  mostKeptBytes(): number {
    return this.#wasmtime.mostKeptBytes?.() ?? 0
  }

  async #executorFor({ module, limits, engine, resumeFrom }: ExecutionRequest): Promise<Executor> {
    const last = this.#lastCpuTime.get(module)
    const isLong =
      resumeFrom !== undefined ||
      (last === undefined ? limits.wallTime > SHORT_TIME_LIMIT : last >= LONG_TASK)
    if (engine === 'described' || !(isLong || module.byteLength >= LARGE_MODULE)) return this.#wasmtime
    this.#v8 ??= this.#startV8()
    return (await this.#v8) ?? this.#wasmtime
  }
}
