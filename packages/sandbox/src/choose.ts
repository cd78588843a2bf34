import { AskeeError, errorText } from '@askee/core'
import { findWasmtimeAddressProblem } from './address-space.ts'
import type { EngineDescription, Executor } from './executor.ts'
import { createFastestEngineExecutor } from './fastest-engine.ts'
import { listIsolatingLayers } from './layers.ts'
import type { CompiledModuleCacheInit } from './native/compiled-cache.ts'
import { createNativeExecutor } from './native/executor.ts'
import { locateNativeBinaries, type MissingNativeBinaries, type NativeBinaries } from './native/locate.ts'
import { createPortableExecutor } from './portable/executor.ts'
import { stoppedError } from './spare-pool.ts'
import type { TaskExecutionComponents } from './task-execution.ts'
import { createSandboxedV8Executor } from './v8/executor.ts'

/**
 * Which executor to use. `describe()` reports the tier reached and the reason for any fallback.
 *
 * - `best`: wasmtime under the warden, with sandboxed V8 for tasks that run faster there, or V8 alone if wasmtime is missing or
 *   does not start. Falls back to `portable` only if neither engine can be sandboxed.
 * - `native`: wasmtime at whatever tier it reaches. `start` fails if it is missing.
 * - `v8`: V8 under the warden. Falls back to `portable` if the system does not isolate it.
 * - `portable`: V8 in a plain Node process, tier `process`.
 */
export type ExecutorPolicy = 'best' | 'native' | 'v8' | 'portable'

/** Environment variable with the absolute path of the parent cgroup (v2) for tasks. See docs/security/containment.md. */
const CGROUP_VARIABLE = 'ASKEE_CGROUP'

export interface ChooseExecutorInit {
  readonly policy: ExecutorPolicy
  /** Parent cgroup (v2) for tasks. Default: `ASKEE_CGROUP`, or else the cgroup of this process. */
  readonly cgroup?: string
  /** Default `idle`, so that the user's programs take precedence. `normal` is for tasks that the user waits for. */
  readonly priority?: 'idle' | 'normal'
  /** Compiled-module cache of the native executor. */
  readonly cache?: CompiledModuleCacheInit
  /** Paths of the native binaries. Default: the result of `locateNativeBinaries`. */
  readonly native?: NativeBinaries | MissingNativeBinaries
}

/** Creates an executor that picks its implementation in `start`, which may throw `sandbox/native-missing` or `sandbox/start`. */
export function chooseExecutor(components: TaskExecutionComponents, init: ChooseExecutorInit): Executor {
  let chosen: Executor | null = null
  let fallbackReason: string | null = null
  return {
    async start(signal) {
      if (chosen !== null) return
      const problem = ['best', 'native'].includes(init.policy) ? findWasmtimeAddressProblem() : undefined
      if (problem !== undefined && init.policy === 'native') throw new AskeeError('sandbox/start', problem)
      const policy = problem === undefined ? init.policy : 'v8'
      const sandboxed =
        policy === 'portable'
          ? 'portable was asked for'
          : await startSandboxed(components, { ...init, policy }, signal)
      if (typeof sandboxed !== 'string') {
        chosen = sandboxed
        fallbackReason = problem ?? null
        return
      }
      fallbackReason = sandboxed
      const portable = createPortableExecutor(components, init.priority === 'normal' ? { niceness: 0 } : {})
      await portable.start(signal)
      chosen = portable
    },
    async stop() {
      await chosen?.stop()
      chosen = null
    },
    describe() {
      const description = (chosen ?? createPortableExecutor(components)).describe()
      const reason = chosen === null ? 'it was not started yet' : fallbackReason
      return reason === null ? description : { ...description, reason }
    },
    acceptsSpooledInput: true,
    execute: (request) => chosen?.execute(request) ?? Promise.reject(stoppedError()),
    check: async () => await chosen?.check?.(),
    prepare: (wallTime) => chosen?.prepare?.(wallTime),
    endSeries: (series) => chosen?.endSeries?.(series),
    forget: async (module) => await chosen?.forget?.(module),
    keptBytes: async (module) => (await chosen?.keptBytes?.(module)) ?? 0,
    mostKeptBytes: () => chosen?.mostKeptBytes?.() ?? 0,
  }
}

/** Starts a sandboxed executor. If none is available, returns the reason, or throws under the `native` policy. */
async function startSandboxed(
  components: TaskExecutionComponents,
  { policy, priority = 'idle', cache, cgroup = process.env[CGROUP_VARIABLE], native }: ChooseExecutorInit,
  signal?: AbortSignal,
): Promise<Executor | string> {
  const binaries = native ?? locateNativeBinaries()
  const isMissing = 'missing' in binaries
  if (isMissing && policy === 'native') {
    throw new AskeeError('sandbox/native-missing', `expected native containment: ${binaries.missing}`)
  }
  const warden = isMissing ? binaries.wardenAlone : binaries.warden
  if (warden === undefined) return `native containment is missing: ${isMissing && binaries.missing}`
  const common = { priority, ...(cgroup !== undefined && { cgroup }) }
  const createV8 = () => createSandboxedV8Executor(components, { warden, ...common })
  const candidates: Executor[] = []
  if (!isMissing && policy !== 'v8') {
    const wasmtime = createNativeExecutor(components, { binaries, ...(cache && { cache }), ...common })
    if (policy === 'native') {
      await wasmtime.start(signal)
      return wasmtime
    }
    const startV8 = () => startV8Beside(components, createV8(), wasmtime.describe())
    candidates.push(process.platform === 'linux' ? createFastestEngineExecutor(wasmtime, startV8) : wasmtime)
  }
  if (process.platform === 'linux') candidates.push(createV8())
  let reason: string | undefined
  for (const executor of candidates) {
    try {
      await startIsolated(executor, signal)
      return executor
    } catch (error) {
      signal?.throwIfAborted()
      reason ??= `native containment does not work here: ${errorText(error)}`
    }
  }
  reason ??= `only Linux can seal V8${isMissing ? `, and ${binaries.missing}` : ''}`
  components.logger.warn({ reason }, 'tasks run on the portable executor')
  return reason
}

/** Starts sandboxed V8. Returns null if it is less isolated than wasmtime, whose isolation the volunteer consented to. */
async function startV8Beside(
  { logger }: TaskExecutionComponents,
  v8: Executor,
  wasmtime: EngineDescription,
): Promise<Executor | null> {
  try {
    await v8.start()
    const own = v8.describe()
    const hasFewerLayers = listIsolatingLayers(own).length < listIsolatingLayers(wasmtime).length
    if (own.tier !== wasmtime.tier || hasFewerLayers) throw missingLayers(own)
    return v8
  } catch (error) {
    await v8.stop()
    logger.info({ error: errorText(error) }, 'no task runs on V8: it cannot be contained here')
    return null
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
