import type { Digest } from '@askee/core'
import type { EngineDescription, Execution, ExecutionRequest, Executor } from './executor.ts'

/**
 * Bytes from which a module, as it is run, is large. wasmtime takes a second of a processor and more to compile a MiB, before the first task
 * begins, and code above 8 MiB is not kept for later; V8 compiles what is called. `test/bench/program-engines.ts` measures it.
 */
const LARGE_MODULE = 512 * 1024

/**
 * What V8 may need beside a task's memory: for itself, and for each byte of the module as it is run. Where a consent gives less, wasmtime has
 * still enough, for its compiler is gone when the task begins. CPython takes some 20 bytes for each.
 */
const V8_BYTES = 64 * 1024 * 1024
const V8_GROWTH = 24

const ON_V8 = 'large programs run in V8, with the same containment except as listed in docs/containment.md'

/**
 * Runs each task on the engine that ends it soonest: those of large modules on V8, others on wasmtime, which starts faster. It is
 * described as wasmtime, and runs on that what asks for the engine described.
 */
export class SoonestExecutor implements Executor {
  readonly #wasmtime: Executor
  readonly #startV8: () => Promise<Executor | null>
  /** Once it was needed; null where it cannot be held. */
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

  async execute(request: ExecutionRequest): Promise<Execution> {
    if (!isSoonerOnV8(request)) return this.#wasmtime.execute(request)
    this.#v8 ??= this.#startV8()
    return ((await this.#v8) ?? this.#wasmtime).execute(request)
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
}

function isSoonerOnV8({ module, limits, engine }: ExecutionRequest): boolean {
  if (module.byteLength < LARGE_MODULE || engine === 'described') return false
  const { memoryBytes, processBytes = Number.POSITIVE_INFINITY } = limits
  return memoryBytes + V8_BYTES + V8_GROWTH * module.byteLength <= processBytes
}
