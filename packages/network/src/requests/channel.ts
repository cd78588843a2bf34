import { AskeeError, errorText, type NodeId, type RequestOptions, type Timers } from '@askee/core'
import type { Stream } from '@libp2p/interface'
import {
  BAD_RESPONSE_PENALTY,
  DEFAULT_MAX_RESPONSE_BYTES,
  MALFORMED_FRAME_PENALTY,
  REQUEST_TIMEOUT_MS,
} from '../defaults.ts'
import { refusalToError } from '../errors.ts'
import type { PeerPenalties } from '../peer-penalties.ts'
import { receiveFrames } from './frame-receiver.ts'
import { FrameWriter } from './frame-writer.ts'
import {
  decodeRefusal,
  encodeFrameHead,
  encodeRequestHead,
  FRAME_KINDS,
  type FrameHead,
  type FrameSink,
  malformedFrameError,
} from './frames.ts'

interface Pending {
  readonly protocol: string
  readonly maxResponseBytes: number
  resolve(body: Uint8Array): void
  reject(error: unknown): void
}

/** The client side of a request stream. Requests are multiplexed on it by id. */
export class RequestChannel implements FrameSink {
  readonly #to: NodeId
  readonly #stream: Stream
  readonly #timers: Timers
  readonly #offences: PeerPenalties
  readonly #writer: FrameWriter
  readonly #pending = new Map<number, Pending>()
  #nextId = 1
  #closed: AskeeError | undefined
  #retired = false

  constructor(to: NodeId, stream: Stream, offences: PeerPenalties, timers: Timers) {
    this.#to = to
    this.#stream = stream
    this.#timers = timers
    this.#offences = offences
    // If the peer stops reading, fail the channel so that unsent requests do not accumulate.
    this.#writer = new FrameWriter(stream, timers, (what) => {
      frameTimeout.stop()
      this.#fail(new AskeeError('mesh/unreachable', `${to}: ${what}`))
      stream.abort(new Error(what))
    })
    // A partial response would block all later responses on this stream.
    const frameTimeout = receiveFrames(stream, this, timers, (error) => {
      const failure = error instanceof AskeeError ? error : malformedFrameError(errorText(error))
      if (failure.code === 'mesh/malformed') offences.penalize(to, MALFORMED_FRAME_PENALTY, failure.message)
      const what = failure.code === 'mesh/timeout' ? 'stopped sending' : 'broke the protocol'
      this.#fail(new AskeeError('mesh/unreachable', `${to} ${what}`, {}, { cause: failure }))
      stream.abort(failure)
    })
    const lost = (): void => {
      frameTimeout.stop()
      this.close(new AskeeError('mesh/unreachable', `the connection to ${to} was lost`))
    }
    stream.addEventListener('remoteCloseWrite', lost)
    stream.addEventListener('close', lost)
  }

  get closed(): boolean {
    return this.#closed !== undefined
  }

  /** Closes the stream once all pending requests have completed. */
  retire(): void {
    this.#retired = true
    if (this.#pending.size === 0) this.close(new AskeeError('mesh/unreachable', 'this stream was replaced'))
  }

  /** Closes the stream and fails pending requests with `reason`. */
  close(reason: AskeeError): void {
    this.#fail(reason)
    void this.#stream.close().catch(() => undefined)
  }

  async request(protocol: string, body: Uint8Array, options: RequestOptions): Promise<Uint8Array> {
    if (this.#closed !== undefined) throw this.#closed
    options.signal?.throwIfAborted()
    const id = this.#nextId
    this.#nextId = id === 0xffff_ffff ? 1 : id + 1
    const timeout = options.timeout ?? REQUEST_TIMEOUT_MS
    const maxResponseBytes = options.maxResponseBytes ?? DEFAULT_MAX_RESPONSE_BYTES
    const { promise, resolve, reject } = Promise.withResolvers<Uint8Array>()
    const giveUp = (reason: unknown): void => {
      if (!this.#pending.delete(id)) return
      this.#writer.write(encodeFrameHead(FRAME_KINDS.cancel, id, new Uint8Array(0), 0))
      reject(reason)
    }
    const cancelTimer = this.#timers.after(timeout, () =>
      giveUp(new AskeeError('mesh/timeout', `${this.#to} did not answer ${protocol} within ${timeout} ms`)),
    )
    const onAbort = (): void => giveUp(options.signal?.reason)
    options.signal?.addEventListener('abort', onAbort, { once: true })
    this.#pending.set(id, { protocol, maxResponseBytes, resolve, reject })
    const head = encodeRequestHead(protocol, timeout, maxResponseBytes)
    this.#writer.write(encodeFrameHead(FRAME_KINDS.request, id, head, body.byteLength), body)
    try {
      return await promise
    } finally {
      cancelTimer()
      options.signal?.removeEventListener('abort', onAbort)
      if (this.#retired) this.retire()
    }
  }

  open(head: FrameHead): 'keep' | 'skip' {
    if (head.kind === FRAME_KINDS.refusal) {
      if (head.payloadBytes > 1024) throw malformedFrameError(`a refusal of ${head.payloadBytes} bytes`)
      return 'keep'
    }
    if (head.kind !== FRAME_KINDS.answer) throw malformedFrameError(`kind ${head.kind} from a responder`)
    const pending = this.#pending.get(head.id)
    // Skip a late or unsolicited response.
    if (pending === undefined) return 'skip'
    if (head.payloadBytes <= pending.maxResponseBytes) return 'keep'
    this.#pending.delete(head.id)
    const error = new AskeeError(
      'mesh/too-large',
      `answer: expected at most ${pending.maxResponseBytes} bytes, ${this.#to} sends ${head.payloadBytes}`,
    )
    pending.reject(error)
    this.#offences.penalize(this.#to, BAD_RESPONSE_PENALTY, 'an answer larger than asked for')
    // Abort the stream instead of downloading an oversized response only to discard it.
    throw error
  }

  frame(head: FrameHead, payload: Uint8Array): void {
    const pending = this.#pending.get(head.id)
    if (pending === undefined) return
    this.#pending.delete(head.id)
    if (head.kind === FRAME_KINDS.answer) pending.resolve(payload)
    else {
      const { origin, code } = decodeRefusal(payload)
      pending.reject(refusalToError(this.#to, pending.protocol, origin, code))
    }
  }

  #fail(error: AskeeError): void {
    this.#closed ??= error
    for (const pending of this.#pending.values()) pending.reject(error)
    this.#pending.clear()
  }
}
