import {
  AskeeError,
  type BlockProgress,
  errorCode,
  type Mesh,
  type Milliseconds,
  type NodeId,
} from '@askee/core'
import { KIB } from '@askee/core/units'
import {
  BLOCK_BURST_BYTES,
  BLOCK_BYTES_PER_SECOND,
  BLOCK_REQUEST_COST_BYTES,
  BYTE_LIMIT_EXCEEDED_PENALTY,
  REFUSED_REQUEST_PENALTY,
} from '../defaults.ts'
import type { Libp2pMeshInit } from '../init.ts'
import { PeerRateLimiter } from '../limits.ts'
import type { MeshParts } from '../parts.ts'
import type { PeerPenalties } from '../peer-penalties.ts'
import { InboundRequestQuota } from '../requests/inbound-quota.ts'
import { compressChunk } from './compression.ts'
import { FrameSlicer } from './frame-slicer.ts'
import {
  decodePieceRequest,
  encodePieceResponse,
  PIECE_PROTOCOL,
  PIECE_PROTOCOL_LIMITS,
  type PieceRequest,
  type PieceResponse,
  THROTTLED_WAIT,
} from './piece-protocol.ts'
import { PieceReader } from './piece-reader.ts'
import { UploadSlots } from './upload-slots.ts'

export interface BlockServerComponents extends MeshParts<'blocks' | 'clock' | 'timers'> {
  readonly offences: Pick<PeerPenalties, 'penalize'>
}

export type BlockServerInit = Pick<Libp2pMeshInit, 'mayFetch' | 'paceServing' | 'onServing'>

/** A smaller block needs no upload slot. */
const MIN_QUEUED_BLOCK_BYTES = 256 * KIB

/**
 * Serves locally stored blocks, with a byte rate limit per peer. Authorization, existence and the rate limit are checked before
 * any data is read. An unauthorized peer gets the same error as for a missing block.
 */
export class BlockServer {
  readonly #components: BlockServerComponents
  readonly #init: BlockServerInit
  readonly #served: PeerRateLimiter
  /** Limits the memory of the pieces that wait to be sent. */
  readonly #pending = new InboundRequestQuota()
  readonly #reader: PieceReader
  readonly #slicer: FrameSlicer
  readonly #slots: UploadSlots
  /** The times in responses count from here, so that they do not reveal the computer's uptime. */
  readonly #epoch: Milliseconds

  constructor(components: BlockServerComponents, init: BlockServerInit) {
    this.#components = components
    this.#init = init
    this.#served = new PeerRateLimiter(
      { perSecond: BLOCK_BYTES_PER_SECOND, burst: BLOCK_BURST_BYTES },
      components.clock,
    )
    this.#reader = new PieceReader(components)
    this.#slicer = new FrameSlicer(components)
    this.#slots = new UploadSlots(components)
    this.#epoch = components.clock.monotonic()
  }

  get uploadRate(): number {
    return this.#slots.bytesPerSecond
  }

  /** Registers the protocol's handler, and returns a function that unregisters it. */
  open(mesh: Pick<Mesh, 'handle'>): () => void {
    const close = mesh.handle(PIECE_PROTOCOL, PIECE_PROTOCOL_LIMITS, async ({ from, body, signal }) =>
      this.#servePiece(from, decodePieceRequest(body), signal),
    )
    return () => {
      close()
      this.#reader.clear()
      this.#slicer.clear()
      this.#slots.stop()
    }
  }

  async #servePiece(from: NodeId, request: PieceRequest, signal: AbortSignal): Promise<Uint8Array> {
    const release = this.#pending.take(from, request.length)
    if (release === undefined) throw slowDown()
    return encodePieceResponse(await this.#serve(from, request, signal).finally(release))
  }

  async #serve(from: NodeId, request: PieceRequest, signal: AbortSignal): Promise<PieceResponse> {
    const { clock } = this.#components
    const { digest, offset, mayCompress } = request
    const total = await this.#admit(from, request)
    const length = Math.min(request.length, total - offset)
    const report = (added: number, limit: BlockProgress['limit']): void =>
      this.#init.onServing?.(from, digest, { added, bytes: offset + added, totalBytes: total, limit })
    const read = async (): Promise<Uint8Array> => {
      const piece = await this.#reader.read(digest, offset, length, total)
      if (piece === undefined) throw notHere()
      return piece
    }
    const charge = (bytes: number): void => {
      if (!this.#served.take(from, bytes)) throw slowDown()
    }
    const needsSlot = total >= MIN_QUEUED_BLOCK_BYTES
    try {
      if (needsSlot) await this.#slots.acquire(from)
      const slice =
        needsSlot && request.maySlice
          ? await this.#slicer.slice({ digest, offset, length }, total, charge)
          : undefined
      const plain = mayCompress && slice === undefined ? await read() : undefined
      const frame = plain && (await compressChunk(plain))
      const isCompressed = frame !== undefined && frame.byteLength < length
      const encoded = isCompressed ? frame : slice
      const readyAt = clock.monotonic()
      await this.#init.paceServing?.(from, digest, encoded?.byteLength ?? length, signal)
      const isThrottled = clock.monotonic() - readyAt > THROTTLED_WAIT
      const data = encoded ?? plain ?? (await read())
      // Access may have been revoked during the wait.
      if (this.#init.mayFetch?.(from, digest) === false) throw notHere()
      if (needsSlot) this.#slots.record(from, data.byteLength, offset + length === total)
      report(length, isThrottled || request.isThrottled ? 'consent' : 'line')
      const sentAt = clock.monotonic() - this.#epoch
      return { total, sentAt, isCompressed, isSlice: slice !== undefined, isThrottled, data }
    } catch (error) {
      if (errorCode(error) === 'mesh/paused') report(0, 'paused')
      else if (errorCode(error) === 'mesh/rate-limited') report(0, 'queued')
      throw error
    }
  }

  /** Checks a request, and returns the size of its block. */
  async #admit(from: NodeId, { digest, offset, length }: PieceRequest): Promise<number> {
    const { blocks, offences } = this.#components
    if (this.#init.mayFetch?.(from, digest) === false) throw notHere()
    const total = await blocks.sizeOf(digest)
    if (total === undefined) throw notHere()
    if (offset > 0 && offset >= total) {
      offences.penalize(from, REFUSED_REQUEST_PENALTY, 'a chunk past the end of its block')
      throw new AskeeError('blocks/malformed', `expected an offset below ${total}, received ${offset}`)
    }
    if (this.#served.take(from, Math.min(length, total - offset) + BLOCK_REQUEST_COST_BYTES)) return total
    offences.penalize(from, BYTE_LIMIT_EXCEEDED_PENALTY, 'more bytes of blocks than allowed')
    throw slowDown()
  }
}

function notHere(): AskeeError {
  return new AskeeError('mesh/not-found', 'the block is not here')
}

function slowDown(): AskeeError {
  return new AskeeError('mesh/rate-limited', 'slow down')
}
