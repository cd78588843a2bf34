import { type Digest, digestOf, type Logger } from '@askee/core'
import { instrumentInThread, surveyModule } from '@askee/wasm'
import { Budget } from '../budget.ts'
import { guardedMemoryBytes } from '../protocol/memory-guard.ts'
import { MAX_MODULE_BYTES } from '../protocol/names.ts'
import type { GatedWork, Permit } from './gated-work.ts'
import { LruCache } from './lru-cache.ts'

/** A module that passed admission, and its digest. */
export interface InstrumentedModule {
  readonly bytes: Uint8Array
  readonly digest: Digest
  /** The limit of its linear memory. */
  readonly memoryBytes: number
  /** The entry point of the original module. Instrumentation may have converted `run` to `step`. */
  readonly entry: 'run' | 'step'
}

/** Number of modules instrumented concurrently. Each may need a thread and a lot of memory. */
const CONCURRENT_PASSES = 1

/**
 * Fetches, instruments and caches task modules. Entries are per consent, so that consents do not share storage
 * accounting, cancellation or download delays.
 */
export class ModuleCache {
  readonly #gated: GatedWork
  readonly #logger: Logger | undefined
  readonly #cache: LruCache<string, InstrumentedModule>
  readonly #passes = new Budget(CONCURRENT_PASSES)

  /** @param limits the maximum number and total size of cached modules */
  constructor(
    gated: GatedWork,
    limits: { readonly modules: number; readonly moduleBytes: number },
    logger?: Logger,
  ) {
    this.#logger = logger
    this.#gated = gated
    this.#cache = new LruCache(
      { capacity: limits.modules, maxWeight: limits.moduleBytes },
      ({ bytes }) => bytes.byteLength,
    )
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
    return this.#cache.get(key, signal, (wanted) => this.#load(permit, wanted))
  }

  /** Empties the cache. Tasks that are waiting for a module still get it. */
  clear(): void {
    this.#cache.clear()
  }

  async #load(permit: Permit, signal: AbortSignal): Promise<InstrumentedModule> {
    const { module, resources } = permit.manifest
    const fetched = await this.#gated.fetch(permit, module, { maxBytes: MAX_MODULE_BYTES, signal })
    // A guarded module's manifest may state less, for older nodes. The consent bounds the process either way.
    const memoryBytes = Math.max(resources.memoryBytes, guardedMemoryBytes(fetched) ?? 0)
    const options = { abi: 'askee', maxMemoryBytes: memoryBytes, checkpoints: true } as const
    // Only instrumentation is serialized, because a requester can make a download arbitrarily slow.
    const pass = () => instrumentInThread(fetched, options, signal)
    const { bytes, withoutCheckpoints: reason } = await this.#passes.use(1, pass, signal)
    if (reason !== undefined)
      this.#logger?.warn({ module, reason }, 'tasks of this module have no checkpoints')
    const entry = surveyModule(fetched).exports.includes('run') ? 'run' : 'step'
    return { bytes, digest: digestOf(bytes), memoryBytes, entry }
  }
}
