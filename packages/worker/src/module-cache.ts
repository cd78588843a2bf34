import { readMemoryGuardLimit } from '@askee/compute-protocol/memory-guard'
import { MAX_MODULE_BYTES } from '@askee/compute-protocol/names'
import { Semaphore } from '@askee/compute-protocol/semaphore'
import { digestOf } from '@askee/core'
import { instrumentInThread, surveyModule } from '@askee/wasm'
import type { WorkerContext } from './context.ts'
import type { Permit } from './gated-work.ts'
import { LruCache } from './lru-cache.ts'
import { type InstrumentedModule, InstrumentedModuleStore } from './stored-modules.ts'

/** Minimum size of an instrumented module that is also cached on disk. */
const LARGE_MODULE_BYTES = 32 * 1024 * 1024
/** Number of modules instrumented concurrently. Each may need a thread and a lot of memory. */
const CONCURRENT_PASSES = 1

/**
 * Fetches, instruments and caches task modules. Each consent has its own entries, so that one consent's disk use, cancellation
 * or slow download does not affect another consent.
 */
export class ModuleCache {
  readonly #context: WorkerContext
  readonly #stored: InstrumentedModuleStore
  readonly #cache: LruCache<string, InstrumentedModule>
  readonly #passes = new Semaphore(CONCURRENT_PASSES)

  constructor(context: WorkerContext) {
    const { modules: capacity, moduleBytes: maxWeight } = context.init
    this.#context = context
    this.#stored = new InstrumentedModuleStore(context)
    this.#cache = new LruCache({ capacity, maxWeight }, ({ bytes }) => bytes.byteLength)
  }

  /**
   * Returns the instrumented module. Concurrent tasks share one download, which continues while any of them waits.
   * @param signal the task's abort signal
   * @throws AskeeError `consent/*`, `mesh/*`, `wasm/*`, `fault/*`, or the signal's reason
   */
  get(permit: Permit, signal: AbortSignal): Promise<InstrumentedModule> {
    const { module, resources } = permit.manifest
    // Instrumentation lowers the declared memory to the campaign's limit, so the limit is part of the key.
    const key = `${permit.consent}/${module}/${resources.memoryBytes}`
    return this.#cache.get(key, signal, (wanted) => this.#load(permit, key, wanted))
  }

  /** Empties the cache. Tasks that are waiting for a module still get it. */
  clear(): void {
    this.#cache.clear()
  }

  async #load(permit: Permit, key: string, signal: AbortSignal): Promise<InstrumentedModule> {
    const stored = await this.#stored.load(permit, key)
    if (stored !== undefined) return stored
    const module = await this.#instrument(permit, signal)
    if (module.bytes.byteLength >= LARGE_MODULE_BYTES) await this.#stored.save(permit, key, module)
    return module
  }

  async #instrument(permit: Permit, signal: AbortSignal): Promise<InstrumentedModule> {
    const { gated, logger } = this.#context
    const { module, resources } = permit.manifest
    const fetched = await gated.fetch(permit, module, { maxBytes: MAX_MODULE_BYTES, signal })
    // A guarded module's manifest may state less, for older nodes. The consent bounds the process either way.
    const memoryBytes = Math.max(resources.memoryBytes, readMemoryGuardLimit(fetched) ?? 0)
    const options = { abi: 'askee', maxMemoryBytes: memoryBytes, checkpoints: true } as const
    // Only instrumentation is serialized, because a requester can make a download arbitrarily slow.
    const pass = () => instrumentInThread(fetched, options, signal)
    const { bytes, withoutCheckpoints: reason } = await this.#passes.use(1, pass, signal)
    if (reason !== undefined) logger.warn({ module, reason }, 'tasks of this module have no checkpoints')
    const entry = surveyModule(fetched).exports.includes('run') ? 'run' : 'step'
    return { bytes, digest: digestOf(bytes), memoryBytes, entry }
  }
}
