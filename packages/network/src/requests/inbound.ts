import { AskeeError, errorText, type NodeId, type Timers } from '@askee/core'
import type { Stream } from '@libp2p/interface'
import {
  MALFORMED_FRAME_PENALTY,
  MAX_CONCURRENT_REQUESTS,
  MAX_REQUEST_TIMEOUT_MS,
  RATE_LIMIT_EXCEEDED_PENALTY,
  REFUSED_REQUEST_PENALTY,
} from '../defaults.ts'
import type { PeerPenalties } from '../peer-penalties.ts'
import { FrameTimeout } from './frame-timeout.ts'
import { FrameWriter } from './frame-writer.ts'
import {
  decodeRequestHead,
  encodeFrameHead,
  encodeRefusal,
  FRAME_KINDS,
  type FrameHead,
  FrameReader,
  type FrameSink,
  malformedFrameError,
} from './frames.ts'
import { InboundRequestQuota } from './inbound-quota.ts'
import { createRefusalReply, type RequestDispatcher, type RequestHandlerReply } from './serving.ts'

const NOTHING = new Uint8Array(0)

/** The server side of a request stream. */
export class InboundRequestStream implements FrameSink {
  readonly #from: NodeId
  readonly #stream: Stream
  readonly #dispatcher: RequestDispatcher
  readonly #offences: PeerPenalties
  readonly #timers: Timers
  readonly #writer: FrameWriter
  readonly #quota: InboundRequestQuota
  readonly #frameTimeout: FrameTimeout
  readonly #running = new Map<number, AbortController>()
  /** Releases the quota held by the request being received. */
  #release: () => void = () => {}

  /** @param quota the byte quota shared by all streams; by default this stream gets its own */
  constructor(
    from: NodeId,
    stream: Stream,
    dispatcher: RequestDispatcher,
    offences: PeerPenalties,
    timers: Timers,
    quota: InboundRequestQuota = new InboundRequestQuota(),
  ) {
    this.#from = from
    this.#stream = stream
    this.#dispatcher = dispatcher
    this.#offences = offences
    this.#timers = timers
    this.#quota = quota
    this.#writer = new FrameWriter(stream, timers, (what) => stream.abort(new Error(what)))
    const reader = new FrameReader(this)
    const onViolation = (error: unknown): void => {
      this.#frameTimeout.stop()
      this.#release()
      offences.penalize(from, MALFORMED_FRAME_PENALTY, errorText(error))
      stream.abort(error instanceof Error ? error : new Error(String(error)))
    }
    this.#frameTimeout = new FrameTimeout(reader, timers, (what) => onViolation(malformedFrameError(what)))
    stream.addEventListener('message', (event) => {
      try {
        const { data } = event
        for (const piece of data instanceof Uint8Array ? [data] : data) reader.push(piece)
        if (stream.readStatus !== 'paused') this.#frameTimeout.update()
      } catch (error) {
        onViolation(error)
      }
    })
    stream.addEventListener('remoteCloseWrite', () => void stream.close().catch(() => undefined))
    stream.addEventListener('close', () => {
      this.#frameTimeout.stop()
      this.#release()
      this.abortAll(new AskeeError('mesh/unreachable', `${from} closed the stream`))
    })
  }

  abortAll(reason: AskeeError): void {
    for (const controller of this.#running.values()) controller.abort(reason)
  }

  open(head: FrameHead): 'keep' | 'skip' {
    if (head.kind === FRAME_KINDS.cancel) {
      if (head.payloadBytes > 0) throw malformedFrameError(`a cancel with ${head.payloadBytes} bytes`)
      return 'keep'
    }
    if (head.kind !== FRAME_KINDS.request) throw malformedFrameError(`kind ${head.kind} from a requester`)
    if (this.#running.has(head.id)) throw malformedFrameError(`a second request ${head.id}`)
    const request = decodeRequestHead(head.peek)
    const refusal =
      this.#running.size >= MAX_CONCURRENT_REQUESTS
        ? createRefusalReply('mesh/rate-limited')
        : this.#dispatcher.refusal(request.protocol, head.payloadBytes - request.bodyOffset)
    if (refusal === undefined) return this.#reserveQuota(head)
    // The body still uses bandwidth, so repeated refused requests count as a flood.
    this.#offences.penalize(
      this.#from,
      REFUSED_REQUEST_PENALTY,
      `requests for ${request.protocol} refused before their body was read`,
    )
    this.#reply(head.id, refusal)
    return 'skip'
  }

  frame(head: FrameHead, payload: Uint8Array): void {
    if (head.kind === FRAME_KINDS.cancel) {
      this.#running.get(head.id)?.abort(new AskeeError('mesh/timeout', 'the requester stopped waiting'))
      return
    }
    const request = decodeRequestHead(head.peek)
    const release = this.#release
    this.#release = () => {}
    const controller = new AbortController()
    const timeout = Math.min(request.timeout, MAX_REQUEST_TIMEOUT_MS)
    const cancelTimer = this.#timers.after(timeout, () =>
      controller.abort(new AskeeError('mesh/timeout', `the deadline of ${timeout} ms has passed`)),
    )
    this.#running.set(head.id, controller)
    const body = payload.subarray(request.bodyOffset)
    void this.#dispatcher
      .answer(this.#from, request.protocol, body, request.maxResponseBytes, controller.signal)
      .then((answer) => {
        cancelTimer()
        release()
        this.#running.delete(head.id)
        if (!controller.signal.aborted) this.#reply(head.id, answer)
      })
  }

  #reserveQuota(head: FrameHead): 'keep' | 'skip' {
    const release = this.#quota.take(this.#from, head.payloadBytes)
    if (release !== undefined) {
      this.#release = release
      return 'keep'
    }
    this.#offences.penalize(this.#from, RATE_LIMIT_EXCEEDED_PENALTY, 'more bytes at once than allowed')
    this.#reply(head.id, createRefusalReply('mesh/rate-limited'))
    return 'skip'
  }

  #reply(id: number, answer: RequestHandlerReply): void {
    if ('body' in answer) {
      this.#writer.write(
        encodeFrameHead(FRAME_KINDS.answer, id, NOTHING, answer.body.byteLength),
        answer.body,
      )
    } else {
      const refusal = encodeRefusal(answer.origin, answer.code)
      this.#writer.write(encodeFrameHead(FRAME_KINDS.refusal, id, refusal, 0))
    }
    this.#yieldToWriter()
  }

  /** Pauses reading requests while the peer is not reading its responses. */
  #yieldToWriter(): void {
    if (!this.#writer.full || this.#stream.readStatus !== 'readable') return
    this.#stream.pause()
    // A frame cannot complete while the stream is paused.
    this.#frameTimeout.stop()
    const resume = (): void => {
      if (this.#stream.readStatus !== 'paused') return
      this.#stream.resume()
      this.#frameTimeout.update()
    }
    // Resuming throws when the connection has gone meanwhile; then there is nothing left to read.
    this.#writer
      .waitForCapacity()
      .then(resume)
      .catch(() => undefined)
  }
}
