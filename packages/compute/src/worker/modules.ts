import { type Digest, digestOf, type Logger } from '@askee/core'
import { instrumentInThread } from '@askee/wasm'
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
}

/** Modules that are instrumented at once: each may take a thread and much memory. */
const PASSES = 1

/**
 * The modules of tasks, fetched and instrumented, under each consent apart: what one fetches and keeps is not another's, nor
 * is its end, and none waits for what another fetches.
 */
export class Modules {
  readonly #gated: GatedWork
  readonly #logger: Logger | undefined
  readonly #kept: LruCache<string, InstrumentedModule>
  readonly #passes = new Budget(PASSES)

  /** @param most modules kept, and their bytes together */
  constructor(
    gated: GatedWork,
    most: { readonly modules: number; readonly moduleBytes: number },
    logger?: Logger,
  ) {
    this.#logger = logger
    this.#gated = gated
    this.#kept = new LruCache(
      { capacity: most.modules, maxWeight: most.moduleBytes },
      ({ bytes }) => bytes.byteLength,
    )
  }

  /**
   * Fetched once for all tasks that want it, as long as one of them does.
   * @param signal of the task
   * @throws AskeeError `consent/*`, `mesh/*`, `wasm/*`, `fault/*`, or the signal's reason
   */
  get(permit: Permit, signal: AbortSignal): Promise<InstrumentedModule> {
    const { module, resources } = permit.manifest
    // The pass lowers the declared memory to the campaign's limit, so the same module differs between limits.
    const key = `${permit.consent}/${module}/${resources.memoryBytes}`
    return this.#kept.get(key, signal, (wanted) => this.#make(permit, wanted))
  }

  /** Forgets those that no task waits for. */
  clear(): void {
    this.#kept.clear()
  }

  async #make(permit: Permit, signal: AbortSignal): Promise<InstrumentedModule> {
    const { module, resources } = permit.manifest
    const fetched = await this.#gated.fetch(permit, module, { maxBytes: MAX_MODULE_BYTES, signal })
    // A guarded module's manifest may state less, for older nodes. The consent bounds the process either way.
    const memoryBytes = Math.max(resources.memoryBytes, guardedMemoryBytes(fetched) ?? 0)
    const options = { abi: 'askee', maxMemoryBytes: memoryBytes, checkpoints: true } as const
    // A fetch takes as long as a requester wants: only what this machine does is done in turn.
    const pass = () => instrumentInThread(fetched, options, signal)
    const { bytes, withoutCheckpoints: reason } = await this.#passes.use(1, pass, signal)
    if (reason !== undefined)
      this.#logger?.warn({ module, reason }, 'tasks of this module have no checkpoints')
    return { bytes, digest: digestOf(bytes), memoryBytes }
  }
}
