import { AskeeError, type Digest, errorText } from '@askee/core'
import type { EngineDescription, Execution, ExecutionRequest, Executor } from './executor.ts'
import type { CompiledCacheInit } from './native/compiled-cache.ts'
import { createNativeExecutor } from './native/executor.ts'
import { locateNative, type NativeBinaries, type NativeMissing } from './native/locate.ts'
import { createPortableExecutor } from './portable/executor.ts'
import { SoonestExecutor } from './soonest.ts'
import type { TaskExecutionComponents } from './task-execution.ts'
import { createHeldV8Executor } from './v8/executor.ts'

/**
 * - `best`: native when it is there, with V8 under the warden for tasks that end sooner on it, else that alone; where neither reaches the tier `contained`, portable, with the reason
 *   in `describe()`
 * - `native`: native at whatever tier it reaches, told in `describe()`; `start` fails where it is missing
 * - `v8`: V8 under the warden when it is there and reaches the tier `contained`, else portable, with the reason: the second
 *   engine, as well contained as this machine can
 * - `portable`: V8 in a Node process, tier `process`
 */
export type ExecutorPolicy = 'best' | 'native' | 'v8' | 'portable'

/** Names the cgroup v2 group below which tasks are put, by an absolute path. What it must be: docs/containment.md. */
const CGROUP_VARIABLE = 'ASKEE_CGROUP'

export interface ChooseExecutorInit {
  readonly policy: ExecutorPolicy
  /** Below which cgroup v2 group tasks are put; default: what `ASKEE_CGROUP` says, else where this process is. */
  readonly cgroup?: string
  /** Of the native executor. */
  readonly cache?: CompiledCacheInit
  /** What `locateNative` says, unless told. */
  readonly native?: NativeBinaries | NativeMissing
}

/** An executor that decides at its start which one it is. */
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
    const held = this.#init.policy === 'portable' ? 'portable was asked for' : await this.#startHeld(signal)
    if (typeof held !== 'string') {
      this.#chosen = held
      return
    }
    this.#reason = held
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

  execute(request: ExecutionRequest): Promise<Execution> {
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

  /** @returns the started executor under a warden, or why there is none; `native` goes without for no reason */
  async #startHeld(signal?: AbortSignal): Promise<Executor | string> {
    const { policy } = this.#init
    const binaries = this.#init.native ?? locateNative()
    const isMissing = 'missing' in binaries
    if (isMissing && policy === 'native') {
      throw new AskeeError('sandbox/native-missing', `expected native containment: ${binaries.missing}`)
    }
    const warden = isMissing ? binaries.wardenAlone : binaries.warden
    if (warden === undefined) return `native containment is missing: ${isMissing && binaries.missing}`
    const held = isMissing || policy === 'v8' ? this.#createV8(warden) : this.#createNative(binaries)
    try {
      await held.start(signal)
      return held
    } catch (error) {
      signal?.throwIfAborted()
      if (policy === 'native') throw error
      const reason = `native containment does not work here: ${errorText(error)}`
      this.#components.logger.warn({ reason }, 'tasks run on the portable executor')
      return reason
    }
  }

  #createV8(warden: string): Executor {
    return createHeldV8Executor(this.#components, { warden, tier: 'contained', ...this.#below() })
  }

  #createNative(binaries: NativeBinaries): Executor {
    const { policy, cache } = this.#init
    const native = createNativeExecutor(this.#components, {
      binaries,
      tier: policy === 'best' ? 'contained' : 'process',
      ...(cache === undefined ? {} : { cache }),
      ...this.#below(),
    })
    return policy === 'native' ? native : new SoonestExecutor(native, () => this.#startV8(binaries.warden))
  }

  async #startV8(warden: string): Promise<Executor | null> {
    const v8 = this.#createV8(warden)
    try {
      await v8.start()
      return v8
    } catch (error) {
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
