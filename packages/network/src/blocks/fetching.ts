import {
  AskeeError,
  type Digest,
  digestOf,
  errorText,
  type GetBlockOptions,
  type NodeId,
  type ProtocolName,
  type RequestOptions,
} from '@askee/core'
import {
  BAD_RESPONSE_PENALTY,
  BLOCK_CHUNK_BYTES,
  BLOCK_CHUNK_TIMEOUT_MS,
  BLOCK_RETRY_PERIOD_MS,
  CONCURRENT_CHUNKS_PER_BLOCK,
  CONCURRENT_CHUNKS_PER_PEER,
  DEFAULT_MAX_BLOCK_BYTES,
  HARD_MAX_BLOCK_BYTES,
  INITIAL_BLOCK_BACKOFF_MS,
  MAX_BLOCK_BACKOFF_MS,
} from '../defaults.ts'
import type { MeshParts } from '../parts.ts'
import { type ExclusiveAccessAcquirer, PeerSemaphore } from './peer-semaphore.ts'
import { decodeBlockResponse, decompressChunk, encodeBlockRequest, getBlockProtocol } from './protocol.ts'

export interface BlockFetcherComponents
  extends MeshParts<'blocks' | 'offences' | 'clock' | 'timers' | 'logger'> {
  readonly request: (
    to: NodeId,
    body: Uint8Array,
    options: RequestOptions,
    protocol: ProtocolName,
  ) => Promise<Uint8Array>
}

/** Error codes that mean that the provider sent no block data. */
const NO_DATA_CODES = ['mesh/not-found', 'mesh/rate-limited', 'mesh/unreachable', 'mesh/refused']

/** Options of one fetch, with defaults applied. */
type FetchOptions = GetBlockOptions & Required<Pick<GetBlockOptions, 'maxBytes' | 'admit'>>

/** Stores blocks locally and fetches them from providers. */
export class BlockFetcher {
  readonly #components: BlockFetcherComponents
  readonly #semaphore = new PeerSemaphore(CONCURRENT_CHUNKS_PER_PEER)

  constructor(components: BlockFetcherComponents) {
    this.#components = components
  }

  async put(bytes: Uint8Array): Promise<Digest> {
    if (bytes.byteLength > HARD_MAX_BLOCK_BYTES) {
      const message = `expected at most ${HARD_MAX_BLOCK_BYTES} bytes, received ${bytes.byteLength}`
      throw new AskeeError('mesh/too-large', message)
    }
    return this.#components.blocks.put(bytes)
  }

  /** Implements `Mesh.getBlock`: returns the local block, or fetches it from a provider. */
  async get(digest: Digest, options: GetBlockOptions = {}): Promise<Uint8Array> {
    const maxBytes = Math.min(options.maxBytes ?? DEFAULT_MAX_BLOCK_BYTES, HARD_MAX_BLOCK_BYTES)
    const stored = options.skipLocal ? undefined : await this.#components.blocks.get(digest)
    if (stored !== undefined) {
      if (stored.byteLength > maxBytes) throw tooLarge(digest, maxBytes, stored.byteLength)
      await options.admit?.(stored.byteLength)
      return stored
    }
    let failure: unknown
    let refusal: { readonly cause: unknown } | undefined
    const admit = async (bytes: number): Promise<void> => {
      try {
        await options.admit?.(bytes)
      } catch (cause) {
        refusal = { cause }
        throw cause
      }
    }
    for (const provider of new Set(options.providers)) {
      try {
        const bytes = await this.#fetch(provider, digest, { ...options, maxBytes, admit })
        return options.keep === false ? bytes : await this.#store(bytes, digest)
      } catch (error) {
        options.signal?.throwIfAborted()
        // The caller refused the size, which is the same at every provider.
        if (refusal !== undefined) throw refusal.cause
        // Prefer an error such as "unreachable" or "too large" to "not found", which is less informative.
        if (failure === undefined || !isCoded(error, 'mesh/not-found')) failure = error
      }
    }
    throw (
      failure ?? new AskeeError('mesh/not-found', `${digest} is not here, and no node that has it was named`)
    )
  }

  async #store(bytes: Uint8Array, digest: Digest): Promise<Uint8Array> {
    await this.#components.blocks.put(bytes, digest).catch((error: unknown) => {
      this.#components.logger.warn({ error: errorText(error) }, 'a fetched block could not be stored')
    })
    return bytes
  }

  async #fetch(from: NodeId, digest: Digest, options: FetchOptions): Promise<Uint8Array> {
    const { maxBytes } = options
    const first = await this.#chunk(from, digest, 0, Math.min(BLOCK_CHUNK_BYTES, maxBytes), options)
    if (first.total > maxBytes) throw tooLarge(digest, maxBytes, first.total)
    await options.admit(first.total)
    if (first.chunk.byteLength === first.total) return this.#verified(from, digest, first.chunk)
    const block = new Uint8Array(first.total)
    const copyChunk = (offset: number, chunk: Uint8Array, total: number): void => {
      const expected = Math.min(BLOCK_CHUNK_BYTES, block.byteLength - offset)
      if (total !== block.byteLength || chunk.byteLength !== expected) throw this.#badBlock(from, digest)
      block.set(chunk, offset)
    }
    copyChunk(0, first.chunk, first.total)
    let next = BLOCK_CHUNK_BYTES
    const worker = async (): Promise<void> => {
      while (next < block.byteLength) {
        const offset = next
        next += BLOCK_CHUNK_BYTES
        try {
          const maxChunkBytes = Math.min(BLOCK_CHUNK_BYTES, block.byteLength - offset)
          const { chunk, total } = await this.#chunk(from, digest, offset, maxChunkBytes, options)
          copyChunk(offset, chunk, total)
        } catch (error) {
          next = block.byteLength
          throw error
        }
      }
    }
    await Promise.all(Array.from({ length: CONCURRENT_CHUNKS_PER_BLOCK }, worker))
    return this.#verified(from, digest, block)
  }

  #verified(from: NodeId, digest: Digest, block: Uint8Array): Uint8Array {
    if (digestOf(block) !== digest) throw this.#badBlock(from, digest)
    return block
  }

  async #chunk(
    from: NodeId,
    digest: Digest,
    offset: number,
    maxChunkBytes: number,
    options: FetchOptions,
  ): Promise<{ total: number; chunk: Uint8Array }> {
    const { signal, pace, compressed } = options
    const body = encodeBlockRequest(digest, offset)
    // Throttle before acquiring the semaphore, so that a throttled fetch does not block the others.
    const onReceived = await pace?.(maxChunkBytes)
    let answer: Uint8Array
    try {
      answer = await this.#semaphore.run(from, signal, (runExclusively) =>
        this.#requestChunk(from, digest, body, options, runExclusively),
      )
    } catch (error) {
      // The size of an interrupted response is unknown, so the full chunk is charged.
      onReceived?.(NO_DATA_CODES.some((code) => isCoded(error, code)) ? 0 : maxChunkBytes)
      throw error
    }
    onReceived?.(answer.byteLength)
    const decoded = decodeBlockResponse(answer)
    const chunk = decoded && compressed ? await decompressChunk(decoded.chunk) : decoded?.chunk
    if (decoded === undefined || chunk === undefined) throw this.#badBlock(from, digest)
    return { total: decoded.total, chunk }
  }

  /**
   * Requests a chunk of a block, retrying with exponential backoff while the provider rate-limits this node. After the first
   * refusal, chunks are requested one at a time, because concurrent requests would all time out on a slow link. Gives up when the
   * chunk has been retried for `BLOCK_RETRY_PERIOD_MS`, or as soon as a request times out.
   */
  async #requestChunk(
    from: NodeId,
    digest: Digest,
    body: Uint8Array,
    { signal, compressed = false }: FetchOptions,
    runExclusively: ExclusiveAccessAcquirer,
  ): Promise<Uint8Array> {
    const { request, clock, timers } = this.#components
    const { name: protocol, limits } = getBlockProtocol(compressed)
    const { maxResponseBytes } = limits
    let deadline = clock.monotonic() + BLOCK_RETRY_PERIOD_MS
    for (let wait = INITIAL_BLOCK_BACKOFF_MS; ; wait = Math.min(2 * wait, MAX_BLOCK_BACKOFF_MS)) {
      try {
        const timeout = Math.min(BLOCK_CHUNK_TIMEOUT_MS, deadline - clock.monotonic())
        return await request(from, body, { timeout, maxResponseBytes, ...(signal && { signal }) }, protocol)
      } catch (error) {
        const failure = providerError(from, digest, error)
        if (!isCoded(failure, 'mesh/rate-limited') || clock.monotonic() + wait >= deadline) throw failure
      }
      if (await runExclusively()) deadline = clock.monotonic() + BLOCK_RETRY_PERIOD_MS
      await timers.sleep(wait, signal)
    }
  }

  #badBlock(from: NodeId, digest: Digest): AskeeError {
    this.#components.offences.penalize(from, BAD_RESPONSE_PENALTY, 'a block that does not match its digest')
    return new AskeeError('mesh/not-found', `${from} sent bytes that do not match block ${digest}`)
  }
}

/** Unwraps a `mesh/refused` error into the mesh error that the provider's handler threw. */
function providerError(from: NodeId, digest: Digest, error: unknown): unknown {
  if (!isCoded(error, 'mesh/refused')) return error
  const { code } = error.details as { code?: unknown }
  return code === 'mesh/rate-limited' || code === 'mesh/not-found'
    ? new AskeeError(code, `${from} does not serve block ${digest}`, {}, { cause: error })
    : error
}

function isCoded(error: unknown, code: string): error is AskeeError {
  return error instanceof AskeeError && error.code === code
}

function tooLarge(digest: Digest, expected: number, received: number): AskeeError {
  const message = `block ${digest}: expected at most ${expected} bytes, it has ${received}`
  return new AskeeError('mesh/too-large', message)
}
