import {
  type Chunk,
  decodeChunkIndex,
  encodeChunkIndex,
  MAX_CHUNK_INDEX_BYTES,
  splitCheckpoint,
  totalBytes,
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

/** The saved code of a module, from which the same module with another memory size is made. */
export interface SharedCode {
  readonly bytes: Uint8Array
  /** The buffer around `bytes`. No task uses it, so it may be overwritten. */
  readonly scratch: Uint8Array
  /** The record of a conversion for checkpoints. */
  readonly record: Uint8Array | undefined
}

/** The space before shared code in its buffer, into which the new module's longer numbers can expand. */
const SCRATCH_MARGIN_BYTES = 4096

const recordSchema = z.strictObject({
  index: boundedBytesField(MAX_CHUNK_INDEX_BYTES),
  digest: digestField,
  memoryBytes: z.number().int().nonnegative(),
  entry: z.enum(['run', 'step']),
  isProvisional: z.literal(true).optional(),
  lacksCheckpoints: z.literal(true).optional(),
})
const sharedCodeSchema = z.strictObject({
  index: boundedBytesField(MAX_CHUNK_INDEX_BYTES),
  record: boundedBytesField(MAX_CHUNK_INDEX_BYTES).optional(),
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
    const held = this.#inUse.get(key)
    const bytes = held?.bytes.deref()
    if (held !== undefined && bytes !== undefined) return { ...held, bytes }
    try {
      const row = this.#context.ledger()?.savedModule(rowOf(key))
      if (row === undefined) return undefined
      const { index, ...rest } = decode(row, recordSchema, 2 * MAX_CHUNK_INDEX_BYTES)
      return this.#remember(key, { ...rest, bytes: await this.#read(permit, index) })
    } catch {
      return undefined
    }
  }

  /** Like `load`, for the key of shared code. */
  async loadSharedCode(permit: Permit, key: string): Promise<SharedCode | undefined> {
    try {
      const row = this.#context.ledger()?.savedModule(rowOf(key))
      if (row === undefined) return undefined
      const { index, record } = decode(row, sharedCodeSchema, 3 * MAX_CHUNK_INDEX_BYTES)
      const scratch = await this.#read(permit, index, SCRATCH_MARGIN_BYTES)
      const bytes = scratch.subarray(SCRATCH_MARGIN_BYTES)
      return { bytes, scratch, record: record && (await this.#read(permit, record)) }
    } catch {
      return undefined
    }
  }

  /**
   * Saves a module to disk. Never rejects: if the write fails, the module is instrumented again when next needed.
   * @param shared saves the same blocks as shared code too
   */
  async save(
    permit: Permit,
    key: string,
    module: InstrumentedModule,
    shared?: { readonly key: string; readonly record: Uint8Array | undefined },
  ): Promise<void> {
    const { gated, ledger, logger } = this.#context
    const { bytes, ...rest } = this.#remember(key, module)
    const releases: (() => void)[] = []
    const write = async (content: Uint8Array): Promise<Uint8Array> => {
      const chunks: Chunk[] = []
      // The boundaries depend on the content, so modules that differ in their memory size have most chunks in common.
      for (const chunk of splitCheckpoint(content)) {
        const digest = digestOf(chunk)
        releases.push(await gated.keep(permit, null, chunk, digest))
        chunks.push({ digest, bytes: chunk.byteLength })
      }
      return encodeChunkIndex(chunks)
    }
    try {
      const index = await write(bytes)
      ledger()?.saveModule(rowOf(key), encode({ ...rest, index }))
      if (shared === undefined) return
      const record = shared.record && { record: await write(shared.record) }
      ledger()?.saveModule(rowOf(shared.key), encode({ index, ...record }))
    } catch (error) {
      logger.warn({ error: errorText(error) }, 'a prepared program could not be saved')
    } finally {
      for (const release of releases) release()
    }
  }

  /** Returns `margin` zeros, followed by the chunks that an index lists. @throws if one is missing */
  async #read(permit: Permit, index: Uint8Array, margin = 0): Promise<Uint8Array> {
    const chunks = decodeChunkIndex(index)
    const content = new Uint8Array(margin + totalBytes(chunks))
    let offset = margin
    for (const { digest, bytes } of chunks) {
      const chunk = await this.#context.gated.kept(permit, digest)
      if (chunk?.byteLength !== bytes) throw new Error(`chunk ${digest} is missing or damaged`)
      content.set(chunk, offset)
      offset += bytes
    }
    return content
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
