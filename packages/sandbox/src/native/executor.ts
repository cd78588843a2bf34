import { resolve } from 'node:path'
import { AskeeError, type Digest } from '@askee/core'
import type { ExecutionRequest, Executor } from '../executor.ts'
import type { TaskExecutionComponents } from '../task-execution.ts'
import { CompiledModuleCache, type CompiledModuleCacheInit, MAX_CACHE_FILE_BYTES } from './compiled-cache.ts'
import type { NativeBinaries } from './locate.ts'
import { type SandboxedEngine, WardenExecutor, type WardenExecutorInit } from './warden-executor.ts'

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
  const cache = init.cache === undefined ? null : new CompiledModuleCache(components.clock, init.cache)
  const engine = new HeldWasmtime(init.binaries.runner, cache, init.cache)
  return new WardenExecutor(components, init.binaries.warden, engine, { mostSpares: MAX_SPARES, ...init })
}

class HeldWasmtime implements SandboxedEngine {
  readonly name = 'native'
  readonly engine = 'wasmtime'
  readonly layers = ['WebAssembly (wasmtime) with four imported functions']
  readonly overheadBytes = 64 * 1024 * 1024
  readonly #cache: CompiledModuleCache | null
  readonly #lines: readonly string[]
  #hello = ''

  constructor(runner: string, cache: CompiledModuleCache | null, init: CompiledModuleCacheInit | undefined) {
    this.#cache = cache
    const key = init === undefined ? '' : Buffer.from(init.key).toString('hex')
    // The warden accepts only absolute paths.
    const kept = init === undefined ? [] : [`cache-directory ${resolve(init.directory)}`, `cache-key ${key}`]
    this.#lines = [`runner ${runner}`, ...kept]
  }

  async open(): Promise<readonly string[]> {
    await this.#cache?.open()
    return this.#lines
  }

  versionOf(hello: string): string {
    const version = /^wasmtime (\S+)/.exec(hello)?.[1]
    this.#hello = hello
    if (version !== undefined) return version
    throw new AskeeError('sandbox/start', `expected wasmtime, received "${hello}"`)
  }

  used(hello: string, { module }: ExecutionRequest): void {
    this.#cache?.used(hello, module)
  }

  async forget(module: Digest): Promise<void> {
    await this.#cache?.forget(this.#hello, module)
  }

  async keptBytes(module: Digest): Promise<number> {
    return (await this.#cache?.bytesOf(this.#hello, module)) ?? 0
  }

  mostKeptBytes(): number {
    return this.#cache === null ? 0 : MAX_CACHE_FILE_BYTES
  }

  async close(): Promise<void> {
    await this.#cache?.close()
  }
}
