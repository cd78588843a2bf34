import {
  AskeeError,
  type BlockStore,
  BoundedMap,
  type Digest,
  type DownloadBlockOptions,
  digestOf,
  errorCode,
  errorText,
  type GetBlockOptions,
  type Mesh,
  MIN_RESUMABLE_BLOCK_BYTES,
  type NodeId,
} from '@askee/core'
import {
  BAD_RESPONSE_PENALTY,
  BLOCK_CHUNK_BYTES,
  DEFAULT_MAX_BLOCK_BYTES,
  HARD_MAX_BLOCK_BYTES,
} from '../defaults.ts'
import type { MeshParts } from '../parts.ts'
import type { PeerPenalties } from '../peer-penalties.ts'
import { ProviderLink, type ProviderLinkComponents } from './provider-link.ts'
import { blockTooLarge, RemoteBlock } from './remote-block.ts'

export interface BlockFetcherComponents
  extends MeshParts<'blocks' | 'timers' | 'logger'>,
    ProviderLinkComponents,
    Pick<Mesh, 'isConnected'> {
  readonly offences: Pick<PeerPenalties, 'penalize'>
}

const MAX_LINKS = 4096

/** Stores blocks locally and fetches them from providers. */
export class BlockFetcher {
  readonly #components: BlockFetcherComponents
  readonly #links = new BoundedMap<NodeId, ProviderLink>(MAX_LINKS)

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

  /** Implements `Mesh.getBlock`. */
  async get(digest: Digest, options: GetBlockOptions = {}): Promise<Uint8Array> {
    const { blocks, logger } = this.#components
    const maxBytes = maxBytesOf(options)
    const stored = options.skipLocal ? undefined : await blocks.get(digest)
    if (stored !== undefined) {
      if (stored.byteLength > maxBytes) throw blockTooLarge(digest, maxBytes, stored.byteLength)
      await options.admit?.(stored.byteLength)
      return stored
    }
    const into = options.keep === false ? undefined : blocks
    const unstored = await this.#fetchFromAny(digest, options, into)
    if (unstored !== undefined) {
      await into?.put(unstored, digest).catch((error: unknown) => {
        logger.warn({ error: errorText(error) }, 'a fetched block could not be stored')
      })
      return unstored
    }
    const unpin = blocks.pin(digest)
    const bytes = await blocks.readRange(digest, 0, maxBytes).finally(unpin)
    if (bytes === undefined)
      throw new AskeeError('blocks/full', `block ${digest} was evicted before it was read`)
    return bytes
  }

  /** Implements `Mesh.downloadBlock`. */
  async download(digest: Digest, options: DownloadBlockOptions): Promise<void> {
    const unstored = await this.#fetchFromAny(digest, options, options.into)
    if (unstored !== undefined) await options.into.put(unstored, digest)
  }

  /** Discards what was measured about a peer's line, because requests now take another path. */
  forgetPath(peer: NodeId): void {
    this.#links.delete(peer)
  }

  /** Streams a large block into the store, if there is one. Returns any other block instead. */
  async #fetchFromAny(
    digest: Digest,
    options: GetBlockOptions,
    into?: BlockStore,
  ): Promise<Uint8Array | undefined> {
    let failure: unknown
    for (const provider of new Set(options.providers)) {
      try {
        return await this.#fetch(provider, digest, options, into)
      } catch (error) {
        options.signal?.throwIfAborted()
        // A local failure would be the same with every provider.
        if (!errorCode(error)?.startsWith('mesh/')) throw error
        // Prefer an error such as "unreachable" or "too large" to "not found", which is less informative.
        if (failure === undefined || errorCode(error) !== 'mesh/not-found') failure = error
      }
    }
    throw (
      failure ??
      new AskeeError('mesh/not-found', `${digest} is not here, and no computer that has it was named`)
    )
  }

  async #fetch(
    from: NodeId,
    digest: Digest,
    options: GetBlockOptions,
    into?: BlockStore,
  ): Promise<Uint8Array | undefined> {
    const { partial = digest } = options
    const remote = this.#remoteBlock(from, digest, options)
    let [length, resumedAt] = [0, 0]
    const read = (offset: number): AsyncIterable<Uint8Array> => {
      resumedAt = offset
      return remote.read(offset)
    }
    try {
      length = await remote.open()
      if (length < MIN_RESUMABLE_BLOCK_BYTES) {
        const block = await readIntoMemory(remote, digest, length)
        await options.admit?.(length)
        return block
      }
      await options.admit?.(length)
      if (into === undefined) return await readIntoMemory(remote, digest, length)
      const isResumed = into.partialSizeOf?.(partial) !== undefined
      if (!isResumed && (await copyFromSimilar(remote, { digest, length }, into, options))) return undefined
      await (into.resume?.({ digest, length, partial, read }) ?? into.receive(digest, length, read(0)))
      return undefined
    } catch (error) {
      if (errorCode(error) !== 'blocks/other-bytes') throw error
      // The wrong bytes may have come from an earlier provider. The store has deleted them.
      if (resumedAt > 0 && into?.partialSizeOf?.(partial) === undefined)
        return this.#fetch(from, digest, { ...options, maxBytes: length }, into)
      this.#components.offences.penalize(from, BAD_RESPONSE_PENALTY, 'a block that does not match its digest')
      throw new AskeeError('mesh/not-found', `${from} sent bytes that do not match block ${digest}`)
    }
  }

  #remoteBlock(from: NodeId, digest: Digest, options: GetBlockOptions): RemoteBlock {
    const { clock, timers } = this.#components
    const resetLink = (): ProviderLink => {
      const link = new ProviderLink(this.#components, from)
      this.#links.set(from, link)
      return link
    }
    const link = (): ProviderLink => {
      const known = this.#links.get(from)
      return known === undefined || known.isIdle ? resetLink() : known
    }
    const isConnected = (): boolean => this.#components.isConnected(from)
    return new RemoteBlock({ clock, timers, link, resetLink, isConnected }, digest, {
      ...options,
      maxBytes: maxBytesOf(options),
    })
  }
}

function maxBytesOf({ maxBytes = DEFAULT_MAX_BLOCK_BYTES }: GetBlockOptions): number {
  return Math.min(maxBytes, HARD_MAX_BLOCK_BYTES)
}

/** Stores the block by downloading only its start, if `findSimilar` names one with the same end. Returns whether that worked. */
async function copyFromSimilar(
  remote: RemoteBlock,
  { digest, length }: { readonly digest: Digest; readonly length: number },
  into: BlockStore,
  { findSimilar, signal, onProgress }: GetBlockOptions,
): Promise<boolean> {
  const similar = await findSimilar?.(length)
  const similarLength = similar && (await into.sizeOf(similar))
  if (similar === undefined || similarLength === undefined) return false
  const shift = similarLength - length
  async function* read(source: Digest): AsyncGenerator<Uint8Array> {
    let offset = 0
    for await (const piece of remote.read(0)) {
      offset += piece.byteLength
      yield piece
      if (offset >= BLOCK_CHUNK_BYTES) break
    }
    for (; offset < length; offset += BLOCK_CHUNK_BYTES) {
      signal?.throwIfAborted()
      const piece = await into.readRange(source, offset + shift, BLOCK_CHUNK_BYTES)
      if (piece === undefined) return
      yield piece
    }
    onProgress?.({ added: 0, bytes: length, totalBytes: length, limit: 'line' })
  }
  try {
    await into.receive(digest, length, read(similar))
    return true
  } catch (error) {
    if (errorCode(error) !== 'blocks/other-bytes') throw error
    return false
  }
}

async function readIntoMemory(remote: RemoteBlock, digest: Digest, length: number): Promise<Uint8Array> {
  let block: Uint8Array | undefined
  let offset = 0
  for await (const piece of remote.read(0)) {
    if (piece.byteLength === length) block = new Uint8Array(piece.buffer, piece.byteOffset, length)
    else {
      block ??= new Uint8Array(length)
      block.set(piece, offset)
    }
    offset += piece.byteLength
  }
  block ??= new Uint8Array()
  if (digestOf(block) !== digest) throw new AskeeError('blocks/other-bytes', `expected block ${digest}`)
  return block
}
