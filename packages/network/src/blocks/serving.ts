import { AskeeError, type BlockStore, type Clock, type Digest, type NodeId } from '@askee/core'
import {
  BLOCK_BURST_BYTES,
  BLOCK_BYTES_PER_SECOND,
  BLOCK_CHUNK_BYTES,
  BLOCK_REQUEST_COST_BYTES,
  BYTE_LIMIT_EXCEEDED_PENALTY,
  REFUSED_REQUEST_PENALTY,
} from '../defaults.ts'
import { PeerRateLimiter } from '../limits.ts'
import type { PeerPenalties } from '../peer-penalties.ts'
import { compressChunk, decodeBlockRequest, encodeBlockResponse } from './protocol.ts'

export interface BlockServerComponents {
  readonly blocks: BlockStore
  readonly offences: PeerPenalties
  readonly clock: Clock
  readonly mayFetch: (peer: NodeId, digest: Digest) => boolean
  /** Throttles the bytes sent to a peer. */
  readonly pace?: BlockThrottle
}

/**
 * Resolves when `bytes` of a block may be sent to the peer.
 * @throws AskeeError `mesh/rate-limited` if the wait would be too long; the peer then retries
 */
export type BlockThrottle = (
  peer: NodeId,
  digest: Digest,
  bytes: number,
  signal?: AbortSignal,
) => Promise<void>

/** Serves chunks of locally stored blocks, with a byte rate limit per peer. */
export class BlockServer {
  readonly #components: BlockServerComponents
  readonly #served: PeerRateLimiter

  constructor(components: BlockServerComponents) {
    this.#components = components
    this.#served = new PeerRateLimiter(
      { perSecond: BLOCK_BYTES_PER_SECOND, burst: BLOCK_BURST_BYTES },
      components.clock,
    )
  }

  /**
   * Handles a chunk request. Authorization, existence and the rate limit are checked before any data is read. An
   * unauthorized peer gets the same error as for a missing block.
   * @throws AskeeError `blocks/malformed` | `mesh/not-found` | `mesh/rate-limited`
   */
  async serve(
    from: NodeId,
    body: Uint8Array,
    signal?: AbortSignal,
    encoding: 'plain' | 'compressed' = 'plain',
  ): Promise<Uint8Array> {
    const { blocks, offences, mayFetch, pace } = this.#components
    const { digest, offset } = decodeBlockRequest(body)
    if (!mayFetch(from, digest)) throw notHere()
    const total = await blocks.sizeOf(digest)
    if (total === undefined) throw notHere()
    if (offset > 0 && offset >= total) {
      offences.penalize(from, REFUSED_REQUEST_PENALTY, 'a chunk past the end of its block')
      throw new AskeeError('blocks/malformed', `expected an offset below ${total}, received ${offset}`)
    }
    const length = Math.min(BLOCK_CHUNK_BYTES, total - offset)
    if (!this.#served.take(from, length + BLOCK_REQUEST_COST_BYTES)) {
      offences.penalize(from, BYTE_LIMIT_EXCEEDED_PENALTY, 'more bytes of blocks than allowed')
      throw new AskeeError('mesh/rate-limited', 'slow down')
    }
    const read = async (): Promise<Uint8Array> => {
      const chunk = await blocks.readRange(digest, offset, length)
      if (chunk === undefined) throw notHere()
      return chunk
    }
    const compressed = encoding === 'compressed' ? await compressChunk(await read()) : undefined
    await pace?.(from, digest, compressed?.byteLength ?? length, signal)
    // Access may have been revoked during the wait.
    if (!mayFetch(from, digest)) throw notHere()
    return encodeBlockResponse(total, compressed ?? (await read()))
  }
}

function notHere(): AskeeError {
  return new AskeeError('mesh/not-found', 'the block is not here')
}
