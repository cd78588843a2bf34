import { AskeeError, errorCode, type Mesh, type Milliseconds, type NodeId } from '@askee/core'
import { SECOND } from '@askee/core/units'
import { BLOCK_PIECE_TIMEOUT_MS } from '../defaults.ts'
import type { MeshParts } from '../parts.ts'
import { DelayWindow, PIECE_WINDOW } from './delay-window.ts'
import {
  decodePieceResponse,
  encodePieceRequest,
  MAX_PIECES_IN_FLIGHT,
  PIECE_PROTOCOL,
  PIECE_PROTOCOL_LIMITS,
  type PieceRequest,
  type PieceResponse,
} from './piece-protocol.ts'

export interface ProviderLinkComponents extends MeshParts<'clock'>, Pick<Mesh, 'request'> {
  /** Returns the total time for which the event loop has been busy. Default: 0. */
  readonly busyTime?: () => Milliseconds
}

/** What was measured on a link is forgotten after this long without a request. */
const IDLE_TIMEOUT: Milliseconds = 30 * SECOND
/** A longer delay shrinks the window even if this process was busy, because a real queue may hide behind it. */
const MAX_LOCAL_DELAY: Milliseconds = 250

/** Sends the piece requests of all downloads from one peer, in order and within one window. */
export class ProviderLink {
  readonly #components: ProviderLinkComponents
  readonly #peer: NodeId
  readonly #window: DelayWindow
  readonly #waiting = new Set<{ readonly bytes: number; readonly grant: () => void }>()
  readonly #inFlight = { bytes: 0, pieces: 0 }
  #usedAt: Milliseconds

  constructor(components: ProviderLinkComponents, peer: NodeId) {
    this.#components = components
    this.#peer = peer
    this.#window = new DelayWindow(PIECE_WINDOW)
    this.#usedAt = components.clock.monotonic()
  }

  get pieceBytes(): number {
    return this.#window.pieceBytes
  }

  get windowBytes(): number {
    return this.#window.bytes
  }

  get isIdle(): boolean {
    return this.#inFlight.pieces === 0 && this.#components.clock.monotonic() - this.#usedAt > IDLE_TIMEOUT
  }

  /**
   * Requests a piece once it fits into the window. Returns undefined if the response is malformed.
   * @param isQueued whether the provider has refused the download's last request. It may hold this one for a long time, which
   *   must not delay other downloads.
   */
  async request(
    piece: PieceRequest,
    signal: AbortSignal,
    isQueued: boolean,
  ): Promise<PieceResponse | undefined> {
    if (isQueued) return this.#send(piece, signal)
    const { clock, busyTime = () => 0 } = this.#components
    await this.#acquire(piece.length, signal)
    try {
      const [requestedAt, busyBefore] = [clock.monotonic(), busyTime()]
      const wasFull = 2 * this.#inFlight.bytes >= this.#window.bytes
      const response = await this.#send(piece, signal)
      if (response === undefined) return undefined
      const receivedAt = clock.monotonic()
      const busy = busyTime() - busyBefore
      const idle = receivedAt - requestedAt - busy
      const localDelay = Math.min(MAX_LOCAL_DELAY, Math.max(0, busy - idle))
      const bytes = Math.min(piece.length, response.total)
      this.#window.record({ requestedAt, receivedAt, sentAt: response.sentAt, localDelay, wasFull, bytes })
      return response
    } finally {
      this.#usedAt = clock.monotonic()
      this.#inFlight.bytes -= piece.length
      this.#inFlight.pieces--
      this.#grant()
    }
  }

  async #send(piece: PieceRequest, signal: AbortSignal): Promise<PieceResponse | undefined> {
    const { request } = this.#components
    const { digest } = piece
    const { maxResponseBytes } = PIECE_PROTOCOL_LIMITS
    const options = { signal, timeout: BLOCK_PIECE_TIMEOUT_MS, maxResponseBytes, repeatable: true }
    try {
      return decodePieceResponse(
        await request(this.#peer, PIECE_PROTOCOL, encodePieceRequest(piece), options),
      )
    } catch (error) {
      if (errorCode(error) !== 'mesh/refused') throw error
      const { code } = (error as AskeeError<string, { code?: unknown }>).details
      if (code !== 'mesh/rate-limited' && code !== 'mesh/paused' && code !== 'mesh/not-found') throw error
      throw new AskeeError(code, `${this.#peer} does not serve block ${digest}`, {}, { cause: error })
    }
  }

  async #acquire(bytes: number, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted()
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const waiter = { bytes, grant: resolve }
    this.#waiting.add(waiter)
    this.#grant()
    if (!this.#waiting.has(waiter)) return
    const onAbort = (): void => void (this.#waiting.delete(waiter) && reject(signal.reason))
    signal.addEventListener('abort', onAbort, { once: true })
    await promise.finally(() => signal.removeEventListener('abort', onAbort))
  }

  #grant(): void {
    const inFlight = this.#inFlight
    const limit = this.#window.limitAt(this.#components.clock.now())
    for (const waiter of this.#waiting) {
      const isFull = inFlight.bytes + waiter.bytes > limit || inFlight.pieces >= MAX_PIECES_IN_FLIGHT
      if (isFull && inFlight.pieces > 0) return
      inFlight.bytes += waiter.bytes
      inFlight.pieces++
      this.#waiting.delete(waiter)
      waiter.grant()
    }
  }
}
