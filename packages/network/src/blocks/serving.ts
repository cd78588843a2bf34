import { AskeeError, type NodeId } from '@askee/core'
import {
  BLOCK_BURST_BYTES,
  BLOCK_BYTES_PER_SECOND,
  BLOCK_CHUNK_BYTES,
  BLOCK_REQUEST_COST_BYTES,
  BYTE_LIMIT_EXCEEDED_PENALTY,
  REFUSED_REQUEST_PENALTY,
} from '../defaults.ts'
import type { Libp2pMeshInit } from '../init.ts'
import { PeerRateLimiter } from '../limits.ts'
import type { MeshParts } from '../parts.ts'
import { compressChunk, decodeBlockRequest, encodeBlockResponse } from './protocol.ts'

/**
 * Returns the handler that serves chunks of locally stored blocks, with a byte rate limit per peer. Authorization, existence
 * and the rate limit are checked before any data is read. An unauthorized peer gets the same error as for a missing block.
 * The handler throws `blocks/malformed`, `mesh/not-found` or `mesh/rate-limited`.
 */
export function createBlockServer(
  { blocks, offences, clock }: MeshParts<'blocks' | 'offences' | 'clock'>,
  { mayFetch = () => true, paceServing }: Pick<Libp2pMeshInit, 'mayFetch' | 'paceServing'>,
): (from: NodeId, body: Uint8Array, signal?: AbortSignal, isCompressed?: boolean) => Promise<Uint8Array> {
  const served = new PeerRateLimiter({ perSecond: BLOCK_BYTES_PER_SECOND, burst: BLOCK_BURST_BYTES }, clock)
  return async (from, body, signal, isCompressed) => {
    const { digest, offset } = decodeBlockRequest(body)
    if (!mayFetch(from, digest)) throw notHere()
    const total = await blocks.sizeOf(digest)
    if (total === undefined) throw notHere()
    if (offset > 0 && offset >= total) {
      offences.penalize(from, REFUSED_REQUEST_PENALTY, 'a chunk past the end of its block')
      throw new AskeeError('blocks/malformed', `expected an offset below ${total}, received ${offset}`)
    }
    const length = Math.min(BLOCK_CHUNK_BYTES, total - offset)
    if (!served.take(from, length + BLOCK_REQUEST_COST_BYTES)) {
      offences.penalize(from, BYTE_LIMIT_EXCEEDED_PENALTY, 'more bytes of blocks than allowed')
      throw new AskeeError('mesh/rate-limited', 'slow down')
    }
    const read = async (): Promise<Uint8Array> => {
      const chunk = await blocks.readRange(digest, offset, length)
      if (chunk === undefined) throw notHere()
      return chunk
    }
    const compressed = isCompressed ? await compressChunk(await read()) : undefined
    await paceServing?.(from, digest, compressed?.byteLength ?? length, signal)
    // Access may have been revoked during the wait.
    if (!mayFetch(from, digest)) throw notHere()
    return encodeBlockResponse(total, compressed ?? (await read()))
  }
}

function notHere(): AskeeError {
  return new AskeeError('mesh/not-found', 'the block is not here')
}
