import { channel } from 'node:diagnostics_channel'
import { readMemoryGuardLimit } from '@askee/compute-protocol/memory-guard'
import { Semaphore } from '@askee/compute-protocol/semaphore'
import { BoundedMap, type CampaignId, digestOf, type Milliseconds, utf8 } from '@askee/core'
import {
  type InstrumentationResult,
  instrumentInThread,
  isQuickToDecode,
  LARGE_MODULE_BYTES,
  meteringKeyOf,
  reuseConvertedCode,
  reuseMeteredCode,
  surveyModule,
} from '@askee/wasm'
import type { WorkerContext } from '../context.ts'
import type { Permit } from '../execution/consent-guard.ts'
import { MODULE_LINGER } from '../timing.ts'
import { ImageSwarm } from './image-swarm.ts'
import { LruCache } from './lru-cache.ts'
import { ProgramDownload } from './program-download.ts'
import type { SharedImageCache } from './shared-images.ts'
import { type InstrumentedModule, InstrumentedModuleStore } from './stored-modules.ts'

/** Number of modules instrumented concurrently. Each may need a thread and a lot of memory. */
const CONCURRENT_PASSES = 1
/** After this many long tasks in a row, the next one is expected to be long too. */
const LONG_TASKS_TO_EXPECT_MORE = 2

/** Fires when a large module's original bytes can be collected. */
const handovers = channel('askee:module-handover')

/** A large module without and with checkpoints. A small one has only one form, with checkpoints. */
type Form = 'provisional' | 'converted'

/** The long tasks that a module has completed since its last short one, and the campaigns of the first and the last of them. */
interface LongStreak {
  readonly tasks: number
  readonly first: CampaignId
  readonly last: CampaignId
}

/**
 * Fetches, instruments and caches task modules. Each consent has its own entries, so that one consent's disk use, cancellation
 * or slow download does not affect another consent.
 *
 * Adding checkpoints to a large module takes five times as long as metering it, makes its code slower, and changes no result. So
 * its tasks start with a provisional form, and only those that need checkpoints get the converted one.
 */
export class ModuleCache {
  /** Passes programs on to other volunteers. */
  readonly swarm: ImageSwarm
  readonly #context: WorkerContext
  readonly #images: Pick<SharedImageCache, 'use'> | undefined
  readonly #stored: InstrumentedModuleStore
  readonly #cache: LruCache<string, InstrumentedModule>
  readonly #passes = new Semaphore(CONCURRENT_PASSES)
  /** The forms of large modules that have been loaded, as `key/form`. */
  readonly #forms = new BoundedMap<string, true>(256)
  readonly #streaks = new BoundedMap<string, LongStreak>(256)
  #idleTime: Milliseconds = 0

  /** @param images downloads a campaign's shared data while its large module is instrumented */
  constructor(context: WorkerContext, images?: Pick<SharedImageCache, 'use'>) {
    const { modules: capacity, moduleBytes: maxWeight } = context.init
    this.#context = context
    this.#images = images
    this.swarm = new ImageSwarm(context, 'program')
    this.#stored = new InstrumentedModuleStore(context)
    this.#cache = new LruCache({ capacity, maxWeight }, ({ bytes }) => bytes.byteLength)
  }

  /**
   * Returns the instrumented module. Concurrent tasks share one download, which continues while any of them waits.
   * @param signal the task's abort signal
   * @param needsCheckpoints excludes a provisional module
   * @throws AskeeError `consent/*`, `mesh/*`, `wasm/*`, `fault/*`, or the signal's reason
   */
  async get(permit: Permit, signal: AbortSignal, needsCheckpoints = false): Promise<InstrumentedModule> {
    this.#idleTime = 0
    const key = keyOf(permit)
    // A browser can throttle and stop a task only between its steps.
    const isBrowser = this.#isBrowser()
    // A mere expectation starts no conversion, which could fail for lack of memory.
    const isExpected = this.#expectsLongTask(permit) && this.#forms.has(`${key}/converted`)
    const form = needsCheckpoints || isBrowser || isExpected ? 'converted' : 'provisional'
    const load = (wanted: AbortSignal): Promise<InstrumentedModule> => this.#load(permit, key, form, wanted)
    const isLarge = (): boolean =>
      this.#forms.has(`${key}/provisional`) || this.#forms.has(`${key}/converted`)
    // Until the module is known to be large, all tasks share one load, which may yield the other form.
    if (!isLarge()) {
      const found = await this.#cache.get(key, signal, load)
      if (form === 'converted' ? !found.isProvisional : found.isProvisional || !isLarge()) return found
    }
    return this.#cache.get(`${key}/${form}`, signal, load)
  }

  /** Records a completed task. In a series of long tasks, each would otherwise be restarted to get its checkpoints. */
  recordTask(permit: Permit, isLong: boolean): void {
    const key = keyOf(permit)
    const { tasks = 0, first = permit.campaign } = this.#streaks.get(key) ?? {}
    if (isLong) this.#streaks.set(key, { tasks: tasks + 1, first, last: permit.campaign })
    else this.#streaks.delete(key)
  }

  /** One campaign's tasks predict nothing about another's, unless long tasks come in several campaigns, as in rounds of training. */
  #expectsLongTask(permit: Permit): boolean {
    const { tasks = 0, first, last } = this.#streaks.get(keyOf(permit)) ?? {}
    return tasks >= LONG_TASKS_TO_EXPECT_MORE && (last === permit.campaign || last !== first)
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

  async #load(permit: Permit, key: string, form: Form, signal: AbortSignal): Promise<InstrumentedModule> {
    const { logger, instrument = instrumentInThread } = this.#context
    const { module, resources } = permit.manifest
    const formKey = `${key}/${form}`
    const ofForm = await this.#stored.load(permit, formKey)
    if (ofForm !== undefined) this.#forms.set(formKey, true)
    const stored = ofForm ?? (await this.#stored.load(permit, key))
    if (stored !== undefined) return stored
    let fetched = await new ProgramDownload(this.#context, this.swarm, permit).run(signal)
    // A guarded module's manifest may state less. The consent bounds the process either way.
    const memoryBytes = Math.max(resources.memoryBytes, readMemoryGuardLimit(fetched) ?? 0)
    const hasForms = fetched.byteLength >= LARGE_MODULE_BYTES && surveyModule(fetched).exports.includes('run')
    const isProvisional = hasForms && form === 'provisional'
    // Modules that differ only in their memory size share the code that this node has instrumented.
    const sharesCode = hasForms && !this.#isBrowser() && isQuickToDecode(fetched)
    const codeKey = sharesCode ? `${permit.consent}/code/${meteringKeyOf(fetched)}/${form}` : undefined
    const options = {
      abi: 'askee',
      maxMemoryBytes: memoryBytes,
      checkpoints: !isProvisional,
      keepsRecord: sharesCode,
    } as const
    let isReused = false
    // This function ends before the pass does, so that the original can be freed.
    const startPass = async (): Promise<InstrumentationResult> => {
      const reused =
        codeKey === undefined ? undefined : await this.#reuse(permit, codeKey, fetched, memoryBytes)
      const running = reused ?? instrument(fetched, options, signal)
      fetched = new Uint8Array()
      isReused = reused !== undefined
      if (isReused) handovers.publish(undefined)
      return running
    }
    const prepare = async (): Promise<InstrumentedModule> => {
      const { bytes, admission, withoutCheckpoints: reason, record } = await startPass()
      if (reason !== undefined) logger.warn({ module, reason }, 'tasks of this module have no checkpoints')
      const common = {
        bytes,
        memoryBytes,
        entry: admission.entry ?? 'step',
        ...(isProvisional && { isProvisional }),
        ...(reason !== undefined && { lacksCheckpoints: true as const }),
      }
      if (hasForms) this.#forms.set(formKey, true)
      if (bytes.byteLength < LARGE_MODULE_BYTES) return { ...common, digest: digestOf(bytes) }
      const name = hasForms ? formKey : key
      // No executor caches the compiled code of a large module, so any unique digest serves, and hashing it takes long.
      const large = { ...common, digest: digestOf(utf8(name)) }
      const isNewCode = codeKey !== undefined && !isReused && (isProvisional || record !== undefined)
      await this.#stored.save(permit, name, large, isNewCode ? { key: codeKey, record } : undefined)
      return large
    }
    const isSlow = fetched.byteLength >= LARGE_MODULE_BYTES
    // The download is not serialized, because a requester can make it arbitrarily slow. Saving is, so that the next pass finds the code.
    const prepared = this.#passes.use(1, prepare, signal)
    if (isSlow) this.#downloadSharedDataDuring(prepared, permit)
    return prepared
  }

  async #reuse(
    permit: Permit,
    codeKey: string,
    task: Uint8Array,
    memoryBytes: number,
  ): Promise<InstrumentationResult | undefined> {
    const shared = await this.#stored.loadSharedCode(permit, codeKey)
    if (shared === undefined) return undefined
    const { bytes, record, scratch } = shared
    return record === undefined
      ? reuseMeteredCode(bytes, task, memoryBytes, scratch)
      : reuseConvertedCode({ bytes, record }, task, memoryBytes, scratch)
  }

  #isBrowser(): boolean {
    return this.#context.executor.describe().name === 'browser'
  }

  /** The line is free during a pass. The task joins this download afterwards, or repeats it and reports its failure. */
  #downloadSharedDataDuring(pass: Promise<unknown>, permit: Permit): void {
    const ended = new AbortController()
    const settled = pass.finally(() => ended.abort()).catch(() => undefined)
    this.#images?.use(permit, ended.signal, () => settled).catch(() => undefined)
  }
}

/** Instrumentation lowers the declared memory to the campaign's limit, so the limit is part of the key. */
function keyOf({ consent, manifest: { module, resources } }: Permit): string {
  return `${consent}/${module}/${resources.memoryBytes}`
}
