import { resolve } from 'node:path'
import { AskeeError } from '@askee/core'
import type { Executor } from '../executor.ts'
import type { TaskExecutionComponents } from '../task-execution.ts'
import { CompiledModuleCache, type CompiledModuleCacheInit } from './compiled-cache.ts'
import type { NativeBinaries } from './locate.ts'
import { createWardenExecutor, type SandboxedEngine, type WardenExecutorInit } from './warden-executor.ts'

export type NativeExecutorComponents = TaskExecutionComponents

/** Options of the wasmtime executor. Each spare runner uses about 10 MB, and `overheadBytes` defaults to 64 MiB. */
export interface NativeExecutorInit extends WardenExecutorInit {
  readonly binaries: NativeBinaries
  /** Cache for compiled modules. Without it every task is compiled again. */
  readonly cache?: CompiledModuleCacheInit
}

/** Maximum number of spare runners. This many keep up with short tasks, as a runner starts in about 20 ms (7 ms of CPU time). */
const MAX_SPARES = 4

/** Runs tasks in wasmtime, each under a warden of its own. */
export function createNativeExecutor(
  components: NativeExecutorComponents,
  init: NativeExecutorInit,
): Executor {
  const { binaries, cache } = init
  const lines = [`runner ${binaries.runner}`]
  if (cache !== undefined) {
    // The warden accepts only absolute paths.
    lines.push(`cache-directory ${resolve(cache.directory)}`)
    lines.push(`cache-key ${Buffer.from(cache.key).toString('hex')}`)
  }
  const engine: SandboxedEngine = {
    name: 'native',
    engine: 'wasmtime',
    layers: ['WebAssembly (wasmtime) with four imported functions'],
    overheadBytes: 64 * 1024 * 1024,
    ...(cache && { cache: new CompiledModuleCache(components.clock, cache) }),
    policyLines: async () => lines,
    versionOf(hello) {
      const version = /^wasmtime (\S+)/.exec(hello)?.[1]
      if (version !== undefined) return version
      throw new AskeeError('sandbox/start', `expected wasmtime, received "${hello}"`)
    },
  }
  return createWardenExecutor(components, binaries.warden, engine, { mostSpares: MAX_SPARES, ...init })
}
