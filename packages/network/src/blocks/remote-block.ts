import {
  AskeeError,
  type BlockProgress,
  type Digest,
  errorCode,
  type GetBlockOptions,
  type Milliseconds,
} from '@askee/core'
import { KIB, MIB } from '@askee/core/units'
import { BLOCK_RETRY_PERIOD_MS, INITIAL_BLOCK_BACKOFF_MS, MAX_BLOCK_BACKOFF_MS } from '../defaults.ts'
import type { MeshParts } from '../parts.ts'
import { decompressChunk } from './compression.ts'
import {
  FRAME_CONTENT_BYTES,
  MAX_COMPRESSION_RATIO,
  type PieceResponse,
  THROTTLED_WAIT,
} from './piece-protocol.ts'
import type { ProviderLink } from './provider-link.ts'

export interface RemoteBlockComponents extends MeshParts<'clock' | 'timers'> {
  /** Returns the current link to the provider. */
  link(): ProviderLink
  /** Replaces the link, because the path may not be the one that it has measured. */
  resetLink(): void
  isConnected(): boolean
}

type Options = GetBlockOptions & { readonly maxBytes: number }
/** `length` is how much of the block the piece stands for. Unless the piece is a slice, `data` is that content. */
type Piece = Pick<PieceResponse, 'total' | 'data' | 'isSlice' | 'isThrottled'> & { readonly length: number }

/** Larger pieces mean a line of over 100 Mbit/s, on which compression takes more time than it saves. */
const MAX_COMPRESSED_PIECE_BYTES = 256 * KIB
/** Smaller pieces of data that shrinks to half would not fill a packet. */
const MIN_COMPRESSED_PIECE_BYTES = 8 * KIB
/** After a piece that did not shrink, this much of the block is requested uncompressed. */
const COMPRESSION_BACKOFF_BYTES = MIB / 4
/** The errors after which a download continues, and what they mean for it. */
const LIMITS: Readonly<Record<string, BlockProgress['limit']>> = {
  'mesh/rate-limited': 'queued',
  'mesh/paused': 'paused',
  'mesh/timeout': 'stalled',
  'mesh/unreachable': 'stalled',
}
const ENDED = new AskeeError('mesh/stopped', 'the piece is no longer needed')

/** Reads one provider's copy of a block, and repeats failed requests. The caller verifies the content. */
export class RemoteBlock {
  readonly #components: RemoteBlockComponents
  readonly #digest: Digest
  readonly #options: Options
  /** The requests for the next pieces, in order. */
  readonly #pending: { readonly piece: Promise<Piece>; readonly abort: AbortController }[] = []
  /** The offsets of the frames that are requested in slices. All pieces of a frame must be requested alike. */
  readonly #slicedFrames = new Set<number>()
  #maySlice = true
  #first: Piece | undefined
  #requestedUntil = 0
  #compressFrom = 0
  /** The factor by which the last compressible piece shrank. */
  #ratio = 1
  #requests = 0

  constructor(components: RemoteBlockComponents, digest: Digest, options: Options) {
    this.#components = components
    this.#digest = digest
    this.#options = options
  }

  /** Requests the first piece, and returns the block's size. */
  async open(): Promise<number> {
    this.#report(0, 0, 'line')
    this.#first = await this.#next(0)
    return this.#first.total
  }

  /** Yields the content from `start` on. Call `open` first. */
  async *read(start: number): AsyncGenerator<Uint8Array> {
    const first = this.#first as Piece
    this.#slicedFrames.clear()
    if (start === 0 && first.isSlice) this.#slicedFrames.add(0)
    /** The pieces from `yielded` to `offset`, which are the beginning of a frame. */
    const pieces: Piece[] = []
    try {
      for (let offset = start, yielded = start; offset < first.total;) {
        const hasFirst = offset === 0 && (this.#maySlice || !first.isSlice)
        const piece = hasFirst ? first : await this.#next(offset)
        offset += piece.length
        this.#report(piece.length, offset, piece.isThrottled ? 'consent' : 'line')
        pieces.push(piece)
        if (piece.isSlice && offset < first.total && offset % FRAME_CONTENT_BYTES !== 0) continue
        const content = await joinPieces(pieces.splice(0), offset - yielded)
        if (content === undefined) {
          // A provider that was updated meanwhile may have sent parts of different frames.
          this.#maySlice = false
          this.#cancel()
          offset = yielded
        } else {
          yielded = offset
          yield content
        }
      }
    } finally {
      this.#cancel()
    }
  }

  /** Returns the piece at `offset`. */
  async #next(offset: number): Promise<Piece> {
    const { clock, timers, resetLink, isConnected } = this.#components
    const { signal } = this.#options
    const cancel = (): void => this.#cancel()
    let respondedAt: Milliseconds = clock.monotonic()
    for (let failures = 0; ; failures++) {
      signal?.throwIfAborted()
      const link = this.#components.link()
      this.#requestAhead(link, offset, failures > 0)
      signal?.addEventListener('abort', cancel, { once: true })
      try {
        const piece = (await this.#pending[0]?.piece) as Piece
        this.#pending.shift()
        return piece
      } catch (error) {
        this.#cancel()
        signal?.throwIfAborted()
        const limit = LIMITS[errorCode(error) ?? '']
        if (limit === undefined) throw error
        this.#report(0, offset, limit)
        if (limit !== 'stalled') respondedAt = clock.monotonic()
        else {
          resetLink()
          // The first retry dials the provider again.
          const isGone = !isConnected() && (failures > 0 || this.#first === undefined)
          if (isGone || clock.monotonic() - respondedAt >= BLOCK_RETRY_PERIOD_MS) throw error
        }
      } finally {
        signal?.removeEventListener('abort', cancel)
      }
      await timers.sleep(Math.min(MAX_BLOCK_BACKOFF_MS, INITIAL_BLOCK_BACKOFF_MS * 2 ** failures), signal)
    }
  }

  /** Requests a window of pieces, or only one while the size is unknown or the last request has failed. */
  #requestAhead(link: ProviderLink, offset: number, isRetry: boolean): void {
    if (this.#pending.length === 0) this.#requestedUntil = offset
    const total = this.#first?.total ?? this.#options.maxBytes
    const until = isRetry || this.#first === undefined ? 0 : Math.min(total, offset + link.windowBytes)
    const size = Math.max(link.pieceBytes, this.#ratio >= 2 ? MIN_COMPRESSED_PIECE_BYTES : 0)
    while (this.#pending.length === 0 || this.#requestedUntil < until) {
      const at = this.#requestedUntil
      // Aligned pieces let the provider decrypt each part of its file once.
      const length = Math.min(total - at, size - (at % size))
      const abort = new AbortController()
      const piece = this.#request(link, at, length, abort.signal, isRetry)
      // The error is handled when it is the piece's turn.
      piece.catch(() => undefined)
      this.#pending.push({ piece, abort })
      this.#requestedUntil += length
    }
  }

  async #request(
    link: ProviderLink,
    offset: number,
    length: number,
    signal: AbortSignal,
    isRetry: boolean,
  ): Promise<Piece> {
    const digest = this.#digest
    const { pace, compressed, maxBytes } = this.#options
    const isWorthwhile = link.pieceBytes <= MAX_COMPRESSED_PIECE_BYTES && offset >= this.#compressFrom
    const isProbe = ++this.#requests % MAX_COMPRESSION_RATIO === 0 && this.#ratio > MAX_COMPRESSION_RATIO
    const mayCompress = !isProbe && (compressed ?? isWorthwhile)
    const isFrameStart = offset % FRAME_CONTENT_BYTES === 0
    if (isFrameStart && offset >= this.#compressFrom && (compressed ?? isWorthwhile))
      this.#slicedFrames.add(offset)
    const maySlice = this.#maySlice && this.#slicedFrames.has(offset - (offset % FRAME_CONTENT_BYTES))
    const { clock } = this.#components
    const readyAt = clock.monotonic()
    const onReceived = await pace?.(length, signal)
    const hasWaited = clock.monotonic() - readyAt > THROTTLED_WAIT
    const response = await link
      .request({ digest, offset, length, mayCompress, maySlice, isThrottled: hasWaited }, signal, isRetry)
      .catch((error: unknown) => {
        // The size of an interrupted response is unknown, so the whole piece is charged.
        onReceived?.(signal.aborted || errorCode(error) === 'mesh/timeout' ? length : 0)
        throw error
      })
    onReceived?.(response?.data.byteLength ?? 0)
    if (response === undefined || (response.isCompressed && !mayCompress)) throw invalidPiece()
    const { total, isCompressed, isSlice, isThrottled } = response
    if (total > maxBytes) throw blockTooLarge(digest, maxBytes, total)
    if (total !== (this.#first?.total ?? total)) throw invalidPiece()
    if (mayCompress || isSlice) this.#ratio = length / Math.max(1, response.data.byteLength)
    const expected = Math.min(length, total - offset)
    if (isSlice) {
      if (!maySlice || response.data.byteLength > expected) throw invalidPiece()
      return { total, data: response.data, length: expected, isSlice, isThrottled }
    }
    if (mayCompress && !isCompressed) this.#compressFrom = offset + COMPRESSION_BACKOFF_BYTES
    const data = isCompressed ? await decompressChunk(response.data, Math.max(1, length)) : response.data
    if (data?.byteLength !== expected) throw invalidPiece()
    return { total, data, length: expected, isSlice, isThrottled }
  }

  #report(added: number, bytes: number, limit: BlockProgress['limit']): void {
    this.#options.onProgress?.({ added, bytes, totalBytes: this.#first?.total ?? 0, limit })
  }

  #cancel(): void {
    for (const { abort } of this.#pending.splice(0).reverse()) abort.abort(ENDED)
  }
}

/** Returns the content of one ordinary piece, or of all slices of a frame. Returns undefined if the pieces are neither. */
async function joinPieces(pieces: readonly Piece[], length: number): Promise<Uint8Array | undefined> {
  if (!pieces.every(({ isSlice }) => isSlice)) return pieces.length === 1 ? pieces[0]?.data : undefined
  const content = await decompressChunk(Buffer.concat(pieces.map(({ data }) => data)), length)
  return content?.byteLength === length ? content : undefined
}

function invalidPiece(): AskeeError {
  return new AskeeError('blocks/other-bytes', 'a piece has another size than was requested')
}

export function blockTooLarge(digest: Digest, expected: number, received: number): AskeeError {
  return new AskeeError(
    'mesh/too-large',
    `block ${digest}: expected at most ${expected} bytes, it has ${received}`,
  )
}
