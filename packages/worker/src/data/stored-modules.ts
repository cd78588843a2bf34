import {
  type Chunk,
  decodeChunkIndex,
  encodeChunkIndex,
  joinCheckpoint,
  MAX_CHUNK_BYTES,
  MAX_CHUNK_INDEX_BYTES,
} from '@askee/compute-protocol/checkpoint-index'
import { boundedBytesField, digestField } from '@askee/compute-protocol/fields'
import { type Digest, decode, digestOf, encode, errorText, utf8 } from '@askee/core'
import { INSTRUMENTATION_CACHE_VERSION } from '@askee/wasm'
import { z } from 'zod'
import type { WorkerContext } from '../context.ts'
import type { Permit } from '../execution/consent-guard.ts'

/** A module that passed admission. */
export interface InstrumentedModule {
  readonly bytes: Uint8Array
  /** The digest of `bytes`, under which the executor caches compiled code. */
  readonly digest: Digest
  /** Maximum size of the module's linear memory. */
  readonly memoryBytes: number
  /** The entry point of the original module. Instrumentation may have converted `run` to `step`. */
  readonly entry: 'run' | 'step'
  /** Set if the module has no checkpoints only because its task has not needed them yet. */
  readonly isProvisional?: true | undefined
  /** Set if the module cannot be given checkpoints. */
  readonly lacksCheckpoints?: true | undefined
}

type Context = Pick<WorkerContext, 'gated' | 'logger' | 'ledger'>

const recordSchema = z.strictObject({
  index: boundedBytesField(MAX_CHUNK_INDEX_BYTES),
  digest: digestField,
  memoryBytes: z.number().int().nonnegative(),
  entry: z.enum(['run', 'step']),
  isProvisional: z.literal(true).optional(),
  lacksCheckpoints: z.literal(true).optional(),
})

/**
 * Keeps large instrumented modules on disk, because a language runtime takes a minute to instrument. Their blocks belong to the
 * consent: they count against its limit, and are evicted and erased like its other data.
 */
export class InstrumentedModuleStore {
  readonly #context: Context
  /** The modules in use. Tasks must share one byte array, because a runner is reused only for the same array. */
  readonly #inUse = new Map<string, Omit<InstrumentedModule, 'bytes'> & { bytes: WeakRef<Uint8Array> }>()
  readonly #collected = new FinalizationRegistry<string>((key) => {
    if (this.#inUse.get(key)?.bytes.deref() === undefined) this.#inUse.delete(key)
  })

  constructor(context: Context) {
    this.#context = context
  }

  /** Loads a saved module. Returns undefined if it was never saved, or if any of its blocks is missing or damaged. */
  async load(permit: Permit, key: string): Promise<InstrumentedModule | undefined> {
    const { gated, ledger } = this.#context
    const held = this.#inUse.get(key)
    const bytes = held?.bytes.deref()
    if (held !== undefined && bytes !== undefined) return { ...held, bytes }
    try {
      const record = ledger()?.savedModule(rowOf(key))
      if (record === undefined) return undefined
      const { index, ...rest } = decode(record, recordSchema, 2 * MAX_CHUNK_INDEX_BYTES)
      const bytes = await joinCheckpoint(decodeChunkIndex(index), ({ digest }) => gated.kept(permit, digest))
      return this.#remember(key, { ...rest, bytes })
    } catch {
      return undefined
    }
  }

  /**
   * Saves a module to disk. Never rejects: if the write fails, the module is instrumented again when next needed.
   * @param alias a second key, which refers to the same blocks
   */
  async save(permit: Permit, key: string, module: InstrumentedModule, alias?: string): Promise<void> {
    const { gated, ledger, logger } = this.#context
    const { bytes, ...rest } = this.#remember(key, module)
    if (alias !== undefined) this.#remember(alias, module)
    const chunks: Chunk[] = []
    const releases: (() => void)[] = []
    try {
      for (let at = 0; at < bytes.byteLength; at += MAX_CHUNK_BYTES) {
        const chunk = bytes.subarray(at, at + MAX_CHUNK_BYTES)
        const digest = digestOf(chunk)
        releases.push(await gated.keep(permit, null, chunk, digest))
        chunks.push({ digest, bytes: chunk.byteLength })
      }
      const record = encode({ ...rest, index: encodeChunkIndex(chunks) })
      ledger()?.saveModule(rowOf(key), record)
      if (alias !== undefined) ledger()?.saveModule(rowOf(alias), record)
    } catch (error) {
      logger.warn({ error: errorText(error) }, 'a prepared program could not be saved')
    } finally {
      for (const release of releases) release()
    }
  }

  #remember(key: string, module: InstrumentedModule): InstrumentedModule {
    this.#inUse.set(key, { ...module, bytes: new WeakRef(module.bytes) })
    this.#collected.register(module.bytes, key)
    return module
  }
}

function rowOf(key: string): Digest {
  return digestOf(utf8(`${INSTRUMENTATION_CACHE_VERSION}/${key}`))
}
