import { AskeeError, type Digest, errorText } from '@askee/core'
import type { EngineDescription, ExecutionRequest, Executor, RunningTaskHandle } from './executor.ts'
import { FastestEngineExecutor } from './fastest-engine.ts'
import { listIsolatingLayers } from './isolation.ts'
import type { CompiledModuleCacheInit } from './native/compiled-cache.ts'
import { createNativeExecutor } from './native/executor.ts'
import { locateNativeBinaries, type MissingNativeBinaries, type NativeBinaries } from './native/locate.ts'
import { createPortableExecutor } from './portable/executor.ts'
import type { TaskExecutionComponents } from './task-execution.ts'
import { createSandboxedV8Executor } from './v8/executor.ts'

/**
 * Which executor to use. `describe()` reports the tier reached and the reason for any fallback.
 *
 * - `best`: wasmtime under the warden, with sandboxed V8 for tasks that run faster there, or V8 alone if wasmtime is missing or
 *   does not start. Falls back to `portable` only if neither engine can be sandboxed.
 *
 * - `native`: wasmtime at whatever tier it reaches. `start` fails if it is missing.
 *
 * - `v8`: V8 under the warden. Falls back to `portable` if the system does not isolate it.
 *
 * - `portable`: V8 in a plain Node process, tier `process`.
 */
export type ExecutorPolicy = 'best' | 'native' | 'v8' | 'portable'

/** Environment variable with the absolute path of the parent cgroup (v2) for tasks. See docs/security/containment.md. */
const CGROUP_VARIABLE = 'ASKEE_CGROUP'

export interface ChooseExecutorInit {
  readonly policy: ExecutorPolicy
  /** Parent cgroup (v2) for tasks. Default: `ASKEE_CGROUP`, or else the cgroup of this process. */
  readonly cgroup?: string
  /** Compiled-module cache of the native executor. */
  readonly cache?: CompiledModuleCacheInit
  /** Paths of the native binaries. Default: the result of `locateNativeBinaries`. */
  readonly native?: NativeBinaries | MissingNativeBinaries
}

/** Creates an executor that selects its implementation when it starts. */
export function chooseExecutor(components: TaskExecutionComponents, init: ChooseExecutorInit): Executor {
  return new ChosenExecutor(components, init)
}

class ChosenExecutor implements Executor {
  readonly #components: TaskExecutionComponents
  readonly #init: ChooseExecutorInit
  #chosen: Executor | null = null
  #reason: string | null = null

  constructor(components: TaskExecutionComponents, init: ChooseExecutorInit) {
    this.#components = components
    this.#init = init
  }

  /** @throws AskeeError `sandbox/native-missing`, `sandbox/start` */
  async start(signal?: AbortSignal): Promise<void> {
    if (this.#chosen !== null) return
    const sandboxed =
      this.#init.policy === 'portable' ? 'portable was asked for' : await this.#startSandboxed(signal)
    if (typeof sandboxed !== 'string') {
      this.#chosen = sandboxed
      return
    }
    this.#reason = sandboxed
    const portable = createPortableExecutor(this.#components)
    await portable.start(signal)
    this.#chosen = portable
  }

  async stop(): Promise<void> {
    await this.#chosen?.stop()
    this.#chosen = null
  }

  describe(): EngineDescription {
    const description = (this.#chosen ?? createPortableExecutor(this.#components)).describe()
    const reason = this.#chosen === null ? 'it was not started yet' : this.#reason
    return reason === null ? description : { ...description, reason }
  }

  execute(request: ExecutionRequest): Promise<RunningTaskHandle> {
    if (this.#chosen === null) {
      return Promise.reject(new AskeeError('sandbox/stopped', 'expected a started executor'))
    }
    return this.#chosen.execute(request)
  }

  endSeries(series: string): void {
    this.#chosen?.endSeries?.(series)
  }

  async forget(module: Digest): Promise<void> {
    await this.#chosen?.forget?.(module)
  }

  async keptBytes(module: Digest): Promise<number> {
    return (await this.#chosen?.keptBytes?.(module)) ?? 0
  }

  mostKeptBytes(): number {
    return this.#chosen?.mostKeptBytes?.() ?? 0
  }

  /**
   * Starts a sandboxed executor. If none is available, returns the reason, or throws under the `native` policy.
   */
  async #startSandboxed(signal?: AbortSignal): Promise<Executor | string> {
    const { policy } = this.#init
    const binaries = this.#init.native ?? locateNativeBinaries()
    const isMissing = 'missing' in binaries
    if (isMissing && policy === 'native') {
      throw new AskeeError('sandbox/native-missing', `expected native containment: ${binaries.missing}`)
    }
    const warden = isMissing ? binaries.wardenAlone : binaries.warden
    if (warden === undefined) return `native containment is missing: ${isMissing && binaries.missing}`
    if (!isMissing && policy === 'native') {
      const native = this.#createNative(binaries)
      await native.start(signal)
      return native
    }
    const wasmtime = isMissing || policy === 'v8' ? [] : [this.#createFastest(binaries)]
    const v8 = process.platform === 'linux' ? [this.#createV8(warden)] : []
    let reason: string | undefined
    for (const executor of [...wasmtime, ...v8]) {
      try {
        await startIsolated(executor, signal)
        return executor
      } catch (error) {
        signal?.throwIfAborted()
        reason ??= `native containment does not work here: ${errorText(error)}`
      }
    }
    reason ??= `only Linux can seal V8${isMissing ? `, and ${binaries.missing}` : ''}`
    this.#components.logger.warn({ reason }, 'tasks run on the portable executor')
    return reason
  }

  #createV8(warden: string): Executor {
    return createSandboxedV8Executor(this.#components, { warden, ...this.#below() })
  }

  #createNative(binaries: NativeBinaries): Executor {
    const { cache } = this.#init
    return createNativeExecutor(this.#components, { binaries, ...(cache && { cache }), ...this.#below() })
  }

  #createFastest(binaries: NativeBinaries): Executor {
    const native = this.#createNative(binaries)
    return new FastestEngineExecutor(native, () => this.#startV8(binaries.warden, native.describe()))
  }

  /**
   * Starts sandboxed V8. Returns null if V8 would be less isolated than wasmtime, because the volunteer consented to the level of
   * isolation that wasmtime has.
   */
  async #startV8(warden: string, wasmtime: EngineDescription): Promise<Executor | null> {
    const v8 = this.#createV8(warden)
    try {
      await v8.start()
      const own = v8.describe()
      const isWeaker =
        own.tier !== wasmtime.tier || listIsolatingLayers(own).length < listIsolatingLayers(wasmtime).length
      if (isWeaker) throw missingLayers(own)
      return v8
    } catch (error) {
      await v8.stop()
      this.#components.logger.info(
        { error: errorText(error) },
        'no task runs on V8: it cannot be contained here',
      )
      return null
    }
  }

  #below(): { readonly cgroup?: string } {
    const { cgroup = process.env[CGROUP_VARIABLE] } = this.#init
    return cgroup === undefined ? {} : { cgroup }
  }
}

/** Starts the executor. Throws AskeeError `sandbox/tier` if the operating system does not isolate its tasks. */
async function startIsolated(executor: Executor, signal?: AbortSignal): Promise<void> {
  await executor.start(signal)
  const description = executor.describe()
  if (description.tier === 'contained' || listIsolatingLayers(description).length > 0) return
  await executor.stop()
  throw missingLayers(description)
}

function missingLayers({ report = [] }: EngineDescription): AskeeError {
  const missing = report
    .filter(({ state }) => state === 'missing')
    .map(({ name, detail }) => `${name} (${detail})`)
  return new AskeeError('sandbox/tier', `expected isolation by the system; missing: ${missing.join(', ')}`)
}
