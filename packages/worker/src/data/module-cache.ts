import { readMemoryGuardLimit } from '@askee/compute-protocol/memory-guard'
import { Semaphore } from '@askee/compute-protocol/semaphore'
import { BoundedMap, digestOf, type Milliseconds, utf8 } from '@askee/core'
import { instrumentInThread, LARGE_MODULE_BYTES, surveyModule } from '@askee/wasm'
import type { WorkerContext } from '../context.ts'
import type { Permit } from '../execution/gated-work.ts'
import { MAX_PROVISIONAL_TIME, MODULE_LINGER } from '../timing.ts'
import { ImageSwarm } from './image-swarm.ts'
import { LruCache } from './lru-cache.ts'
import { ProgramDownload } from './program-download.ts'
import { type InstrumentedModule, InstrumentedModuleStore } from './stored-modules.ts'

/** Number of modules instrumented concurrently. Each may need a thread and a lot of memory. */
const CONCURRENT_PASSES = 1

/**
 * Fetches, instruments and caches task modules. Each consent has its own entries, so that one consent's disk use, cancellation
 * or slow download does not affect another consent.
 *
 * Adding checkpoints to a large module takes five times as long as metering it, and changes no result. So a large module is
 * provisional at first, and is upgraded when a task needs checkpoints, or when the faster code of that pass is worth its cost.
 */
export class ModuleCache {
  /** Passes programs on to other volunteers. */
  readonly swarm: ImageSwarm
  readonly #context: WorkerContext
  readonly #stored: InstrumentedModuleStore
  readonly #cache: LruCache<string, InstrumentedModule>
  readonly #passes = new Semaphore(CONCURRENT_PASSES)
  /** The keys of the provisional modules that have been given checkpoints. */
  readonly #upgraded = new BoundedMap<string, true>(256)
  readonly #provisionalTimes = new BoundedMap<string, Milliseconds>(256)
  #idleTime: Milliseconds = 0

  constructor(context: WorkerContext) {
    const { modules: capacity, moduleBytes: maxWeight } = context.init
    this.#context = context
    this.swarm = new ImageSwarm(context, 'program')
    this.#stored = new InstrumentedModuleStore(context)
    this.#cache = new LruCache({ capacity, maxWeight }, ({ bytes }) => bytes.byteLength)
  }

  /**
   * Returns the instrumented module. Concurrent tasks share one download, which continues while any of them waits.
   * @param signal the task's abort signal
   * @param needsCheckpoints excludes a provisional module, for later tasks too
   * @throws AskeeError `consent/*`, `mesh/*`, `wasm/*`, `fault/*`, or the signal's reason
   */
  async get(permit: Permit, signal: AbortSignal, needsCheckpoints = false): Promise<InstrumentedModule> {
    this.#idleTime = 0
    const key = keyOf(permit)
    // A browser can throttle and stop a task only between its steps.
    const mayBeProvisional = !needsCheckpoints && this.#context.executor.describe().name !== 'browser'
    // Tasks that can use the provisional module must not join the load of its upgrade.
    const isUpgrade = !mayBeProvisional && this.#provisionalTimes.has(key)
    if (!this.#upgraded.has(key) && !isUpgrade) {
      const found = await this.#cache.get(key, signal, (wanted) =>
        this.#load(permit, key, mayBeProvisional, wanted),
      )
      if (mayBeProvisional || !found.isProvisional) return found
    }
    const upgraded = await this.#cache.get(`${key}/upgraded`, signal, (wanted) =>
      this.#load(permit, key, false, wanted),
    )
    this.#upgraded.set(key, true)
    return upgraded
  }

  /** Counts CPU time that a task spent on a provisional module. Returns true each time that the sum justifies an upgrade. */
  addProvisionalTime(permit: Permit, cpuTime: Milliseconds): boolean {
    const key = keyOf(permit)
    const total = (this.#provisionalTimes.get(key) ?? 0) + cpuTime
    this.#provisionalTimes.set(key, total % MAX_PROVISIONAL_TIME)
    return total >= MAX_PROVISIONAL_TIME
  }

  /** Counts time in which no task ran. An idle worker empties the cache, because a consent may last for months. */
  addIdleTime(time: Milliseconds): void {
    this.#idleTime += time
    if (this.#idleTime >= MODULE_LINGER) this.clear()
  }

  /** Empties the cache. Tasks that are waiting for a module still get it. */
  clear(): void {
    this.#cache.clear()
  }

  async #load(
    permit: Permit,
    key: string,
    mayBeProvisional: boolean,
    signal: AbortSignal,
  ): Promise<InstrumentedModule> {
    const { logger, instrument = instrumentInThread } = this.#context
    const { module, resources } = permit.manifest
    const provisionalKey = `${key}/provisional`
    const stored =
      (await this.#stored.load(permit, key)) ??
      (mayBeProvisional ? await this.#stored.load(permit, provisionalKey) : undefined)
    if (stored !== undefined) return stored
    let fetched = await new ProgramDownload(this.#context, this.swarm, permit).run(signal)
    // A guarded module's manifest may state less, for older nodes. The consent bounds the process either way.
    const memoryBytes = Math.max(resources.memoryBytes, readMemoryGuardLimit(fetched) ?? 0)
    const isProvisional =
      mayBeProvisional &&
      fetched.byteLength >= LARGE_MODULE_BYTES &&
      surveyModule(fetched).exports.includes('run')
    const options = { abi: 'askee', maxMemoryBytes: memoryBytes, checkpoints: !isProvisional } as const
    // Only instrumentation is serialized, because a requester can make a download arbitrarily slow.
    const pass = () => {
      const running = instrument(fetched, options, signal)
      // The original can be freed before the result arrives.
      fetched = new Uint8Array()
      return running
    }
    const { bytes, admission, withoutCheckpoints: reason } = await this.#passes.use(1, pass, signal)
    if (reason !== undefined) logger.warn({ module, reason }, 'tasks of this module have no checkpoints')
    const common = {
      bytes,
      memoryBytes,
      entry: admission.entry ?? 'step',
      ...(isProvisional && { isProvisional }),
      ...(reason !== undefined && { lacksCheckpoints: true as const }),
    }
    if (bytes.byteLength < LARGE_MODULE_BYTES) return { ...common, digest: digestOf(bytes) }
    const name = isProvisional ? provisionalKey : key
    // No executor caches the compiled code of a large module, so any unique digest serves, and hashing it takes long.
    const large = { ...common, digest: digestOf(utf8(name)) }
    await this.#stored.save(permit, name, large)
    return large
  }
}

/** Instrumentation lowers the declared memory to the campaign's limit, so the limit is part of the key. */
function keyOf({ consent, manifest: { module, resources } }: Permit): string {
  return `${consent}/${module}/${resources.memoryBytes}`
}
