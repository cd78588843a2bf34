import {
  AskeeError,
  type Digest,
  digestToBytes,
  type Milliseconds,
  type ProtocolLimits,
  type ProtocolName,
  toHex,
} from '@askee/core'
import { BLOCK_CHUNK_BYTES } from '../defaults.ts'

/**
 * The block transfer protocol, in which the receiver chooses the size of each piece. All numbers are big-endian.
 * - Request: the 32-byte digest, a u32 offset, a u32 length and a byte of flags.
 * - Response: the u32 size of the whole block, the u32 time of sending, a byte of flags, and the piece.
 *
 * A missing block and a forbidden block are both refused with `mesh/not-found`. After `mesh/rate-limited` and `mesh/paused` the
 * receiver asks again.
 */
export const PIECE_PROTOCOL: ProtocolName = '/askee/block/3'
/** Maximum concurrent requests to one peer. */
export const MAX_PIECES_IN_FLIGHT = 64
/** A piece that waited for longer than this counts as throttled. */
export const THROTTLED_WAIT: Milliseconds = 5
/** A frame that is sent in slices contains this much of its block, starting at a multiple of this size. */
export const FRAME_CONTENT_BYTES = BLOCK_CHUNK_BYTES
/**
 * While pieces shrink by more than this factor, one in as many is requested uncompressed. Otherwise the window would grow without
 * measuring the line, and flood it when the data stops shrinking.
 */
export const MAX_COMPRESSION_RATIO = 8

const REQUEST_BYTES = 41
const HEADER_BYTES = 9
const FLAGS = { compressed: 1, throttled: 2, slice: 4 }

export const PIECE_PROTOCOL_LIMITS: ProtocolLimits = {
  maxRequestBytes: REQUEST_BYTES,
  maxResponseBytes: HEADER_BYTES + BLOCK_CHUNK_BYTES,
  ratePerSecond: 1000,
  burst: 4000,
  concurrency: 2 * MAX_PIECES_IN_FLIGHT,
}

export interface PieceRequest {
  readonly digest: Digest
  readonly offset: number
  readonly length: number
  readonly mayCompress: boolean
  /** Whether the response may be a slice of a larger frame. */
  readonly maySlice: boolean
  /** Whether the request had to wait for the receiver's bandwidth limit. */
  readonly isThrottled: boolean
}

export interface PieceResponse {
  readonly total: number
  /** The provider's monotonic clock, from which the receiver derives the queueing delay. */
  readonly sentAt: Milliseconds
  /** Whether `data` is a Zstandard frame. */
  readonly isCompressed: boolean
  /** Whether `data` is a slice of the Zstandard frame around the requested range. */
  readonly isSlice: boolean
  /** Whether the piece had to wait for the provider's bandwidth limit. */
  readonly isThrottled: boolean
  readonly data: Uint8Array
}

export function encodePieceRequest({
  digest,
  offset,
  length,
  mayCompress,
  maySlice,
  isThrottled,
}: PieceRequest): Uint8Array {
  const body = new Uint8Array(REQUEST_BYTES)
  body.set(digestToBytes(digest))
  viewOf(body).setUint32(32, offset)
  viewOf(body).setUint32(36, length)
  body[40] =
    (mayCompress ? FLAGS.compressed : 0) | (maySlice ? FLAGS.slice : 0) | (isThrottled ? FLAGS.throttled : 0)
  return body
}

/** @throws AskeeError `blocks/malformed` */
export function decodePieceRequest(body: Uint8Array): PieceRequest {
  if (body.byteLength !== REQUEST_BYTES)
    throw new AskeeError('blocks/malformed', `expected ${REQUEST_BYTES} bytes, received ${body.byteLength}`)
  const view = viewOf(body)
  const length = view.getUint32(36)
  if (length > BLOCK_CHUNK_BYTES)
    throw new AskeeError(
      'blocks/malformed',
      `expected a length up to ${BLOCK_CHUNK_BYTES}, received ${length}`,
    )
  const mayCompress = (view.getUint8(40) & FLAGS.compressed) !== 0
  const maySlice = (view.getUint8(40) & FLAGS.slice) !== 0
  const isThrottled = (view.getUint8(40) & FLAGS.throttled) !== 0
  const digest = toHex(body.subarray(0, 32)) as Digest
  return { digest, offset: view.getUint32(32), length, mayCompress, maySlice, isThrottled }
}

export function encodePieceResponse({
  total,
  sentAt,
  isCompressed,
  isSlice,
  isThrottled,
  data,
}: PieceResponse): Uint8Array {
  const body = Buffer.allocUnsafe(HEADER_BYTES + data.byteLength)
  const view = viewOf(body)
  view.setUint32(0, total)
  view.setUint32(4, sentAt)
  const encoding = (isCompressed ? FLAGS.compressed : 0) | (isSlice ? FLAGS.slice : 0)
  view.setUint8(8, encoding | (isThrottled ? FLAGS.throttled : 0))
  body.set(data, HEADER_BYTES)
  return body
}

/** Returns undefined if the response is too short to be valid. */
export function decodePieceResponse(body: Uint8Array): PieceResponse | undefined {
  if (body.byteLength < HEADER_BYTES) return undefined
  const view = viewOf(body)
  return {
    total: view.getUint32(0),
    sentAt: view.getUint32(4),
    isCompressed: (view.getUint8(8) & FLAGS.compressed) !== 0,
    isSlice: (view.getUint8(8) & FLAGS.slice) !== 0,
    isThrottled: (view.getUint8(8) & FLAGS.throttled) !== 0,
    data: body.subarray(HEADER_BYTES),
  }
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}
