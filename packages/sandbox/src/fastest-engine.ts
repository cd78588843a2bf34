import type { Milliseconds } from '@askee/core'
import type { ExecutionRequest, Executor, RunningTaskHandle } from './executor.ts'
import { withCompilerFallback } from './fallback-task.ts'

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
  'large programs and long tasks run in V8, with the same containment except as listed by askee help security/containment'

/**
 * Runs each task on the engine that is expected to finish it sooner: V8 for large modules and long tasks, otherwise wasmtime,
 * which starts faster. If that engine cannot compile the module or crashes, the other one runs it.
 * `describe()` reports wasmtime, and requests with `engine: 'described'` always run on wasmtime.
 * @param startV8 called on first use of V8; resolves to null if V8 cannot be sandboxed
 */
export function createFastestEngineExecutor(
  wasmtime: Executor,
  startV8: () => Promise<Executor | null>,
): Executor {
  /** CPU time of each module's last task. The key is the module's byte array, which callers reuse for all of its tasks. */
  const lastCpuTime = new WeakMap<Uint8Array, Milliseconds>()
  /** The engine for each module that the other engine failed to compile. */
  let fallbacks = new WeakMap<Uint8Array, Executor>()
  let v8: Promise<Executor | null> | undefined
  let isStopped = false

  async function ensureV8(): Promise<Executor | null> {
    if (isStopped) return null
    v8 ??= startV8()
    return await v8
  }

  async function fastestFor({
    module,
    limits,
    resumeFrom,
    resumeFromSpool,
  }: ExecutionRequest): Promise<Executor> {
    const last = lastCpuTime.get(module)
    const looksLong = last === undefined ? limits.wallTime > SHORT_TIME_LIMIT : last >= LONG_TASK
    const suitsV8 =
      (resumeFrom ?? resumeFromSpool) !== undefined || looksLong || module.byteLength >= LARGE_MODULE
    return (suitsV8 ? await ensureV8() : null) ?? wasmtime
  }

  async function launch(request: ExecutionRequest): Promise<RunningTaskHandle> {
    if (request.engine === 'described') return wasmtime.execute(request)
    const executor = fallbacks.get(request.module) ?? (await fastestFor(request))
    // A retry would keep the checkpoint, which can take gigabytes, in memory for the whole run.
    if (request.resumeFrom !== undefined) return executor.execute(request)
    const first = await executor.execute(request)
    return withCompilerFallback(first, async () => {
      const other = executor === wasmtime ? await ensureV8() : wasmtime
      if (other === null) return null
      fallbacks.set(request.module, other)
      const wallTime = Math.max(1, Math.ceil(request.limits.wallTime - (await first.usage()).cpuTime))
      return other.execute({ ...request, limits: { ...request.limits, wallTime } })
    })
  }

  return {
    async start(signal) {
      isStopped = false
      await wasmtime.start(signal)
    },
    async stop() {
      isStopped = true
      fallbacks = new WeakMap()
      const started = await v8
      v8 = undefined
      await Promise.all([wasmtime.stop(), started?.stop()])
    },
    describe() {
      const { layers, ...rest } = wasmtime.describe()
      return { ...rest, layers: [...layers, ON_V8] }
    },
    async execute(request) {
      const execution = await launch(request)
      const { module } = request
      const isWhole = (request.resumeFrom ?? request.resumeFromSpool) === undefined
      void execution.outcome.then(async ({ kind }) => {
        if (kind === 'completed' && isWhole) lastCpuTime.set(module, (await execution.usage()).cpuTime)
        else if (kind === 'checkpointed') lastCpuTime.set(module, LONG_TASK)
      })
      return execution
    },
    async check() {
      await wasmtime.check?.()
      await (await v8)?.check?.()
    },
    prepare(wallTime) {
      // A failure reaches the task that needs V8.
      if (wallTime > SHORT_TIME_LIMIT) ensureV8().catch(() => undefined)
    },
    endSeries(series) {
      wasmtime.endSeries?.(series)
      void v8?.then((started) => started?.endSeries?.(series))
    },
    forget: async (module) => await wasmtime.forget?.(module),
    keptBytes: async (module) => (await wasmtime.keptBytes?.(module)) ?? 0,
    mostKeptBytes: () => wasmtime.mostKeptBytes?.() ?? 0,
  }
}
