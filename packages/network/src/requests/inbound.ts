import { AskeeError, errorCode, errorText, type NodeId } from '@askee/core'
import type { Stream } from '@libp2p/interface'
import type { ConnectedPeers } from '../connections/connected-peers.ts'
import {
  MALFORMED_FRAME_PENALTY,
  MAX_CONCURRENT_REQUESTS,
  MAX_REQUEST_TIMEOUT_MS,
  RATE_LIMIT_EXCEEDED_PENALTY,
  REFUSED_REQUEST_PENALTY,
} from '../defaults.ts'
import type { MeshParts } from '../parts.ts'
import { receiveFrames } from './frame-receiver.ts'
import { FrameWriter } from './frame-writer.ts'
import {
  decodeRequestHead,
  encodeFrameHead,
  encodeRefusal,
  FRAME_KINDS,
  type FrameHead,
  malformedFrameError,
} from './frames.ts'
import type { InboundRequestQuota } from './inbound-quota.ts'
import { createRefusalReply, type RequestDispatcher, type RequestHandlerReply } from './serving.ts'

const NOTHING = new Uint8Array(0)

interface InboundComponents extends MeshParts<'offences' | 'timers'> {
  readonly dispatcher: RequestDispatcher
  readonly peers?: Pick<ConnectedPeers, 'beginRequest'>
}

/**
 * Serves the requests that arrive on a stream.
 * @param quota the byte quota shared by all streams
 * @returns a function that aborts the requests being handled
 */
export function serveRequestStream(
  from: NodeId,
  stream: Stream,
  { dispatcher, offences, timers, peers }: InboundComponents,
  quota: InboundRequestQuota,
): (reason: AskeeError) => void {
  const running = new Map<number, AbortController>()
  /** Releases the quota held by the request being received. */
  let releaseReceiving: (() => void) | undefined
  const writer = new FrameWriter(stream, timers, (what) => stream.abort(new Error(what)))
  const frameTimeout = receiveFrames(stream, { open, frame }, timers, (error) => {
    releaseReceiving?.()
    if (errorCode(error) !== 'mesh/timeout')
      offences.penalize(from, MALFORMED_FRAME_PENALTY, errorText(error))
    stream.abort(error instanceof Error ? error : new Error(String(error)))
  })
  stream.addEventListener('remoteCloseWrite', () => void stream.close().catch(() => undefined))
  stream.addEventListener('close', () => {
    frameTimeout.stop()
    releaseReceiving?.()
    abortAll(new AskeeError('mesh/unreachable', `${from} closed the stream`))
  })
  return abortAll

  function abortAll(reason: AskeeError): void {
    for (const controller of running.values()) controller.abort(reason)
  }

  function open({ kind, id, payloadBytes, peek }: FrameHead): 'keep' | 'skip' {
    if (kind === FRAME_KINDS.cancel) {
      if (payloadBytes > 0) throw malformedFrameError(`a cancel with ${payloadBytes} bytes`)
      return 'keep'
    }
    if (kind !== FRAME_KINDS.request) throw malformedFrameError(`kind ${kind} from a requester`)
    if (running.has(id)) throw malformedFrameError(`a second request ${id}`)
    const { protocol, bodyOffset } = decodeRequestHead(peek)
    const refusal =
      running.size >= MAX_CONCURRENT_REQUESTS
        ? createRefusalReply('mesh/rate-limited')
        : dispatcher.refusal(protocol, payloadBytes - bodyOffset)
    if (refusal !== undefined) {
      // The body still uses bandwidth, so repeated refused requests count as a flood.
      const reason = `requests for ${protocol} refused before their body was read`
      offences.penalize(from, REFUSED_REQUEST_PENALTY, reason)
      reply(id, refusal)
      return 'skip'
    }
    releaseReceiving = quota.take(from, payloadBytes)
    if (releaseReceiving !== undefined) return 'keep'
    offences.penalize(from, RATE_LIMIT_EXCEEDED_PENALTY, 'more bytes at once than allowed')
    reply(id, createRefusalReply('mesh/rate-limited'))
    return 'skip'
  }

  function frame({ kind, id, peek }: FrameHead, payload: Uint8Array): void {
    if (kind === FRAME_KINDS.cancel) {
      running.get(id)?.abort(new AskeeError('mesh/timeout', 'the requester stopped waiting'))
      return
    }
    const request = decodeRequestHead(peek)
    const release = releaseReceiving
    releaseReceiving = undefined
    const controller = new AbortController()
    const timeout = Math.min(request.timeout, MAX_REQUEST_TIMEOUT_MS)
    const cancelTimer = timers.after(timeout, () =>
      controller.abort(new AskeeError('mesh/timeout', `the deadline of ${timeout} ms has passed`)),
    )
    running.set(id, controller)
    const body = payload.subarray(request.bodyOffset)
    const { signal } = controller
    const end = peers?.beginRequest(from, request.protocol)
    void dispatcher.answer(from, request.protocol, body, request.maxResponseBytes, signal).then((answer) => {
      end?.()
      cancelTimer()
      release?.()
      running.delete(id)
      if (!signal.aborted) reply(id, answer)
    })
  }

  function reply(id: number, answer: RequestHandlerReply): void {
    if ('body' in answer)
      writer.write(encodeFrameHead(FRAME_KINDS.answer, id, NOTHING, answer.body.byteLength), answer.body)
    else writer.write(encodeFrameHead(FRAME_KINDS.refusal, id, encodeRefusal(answer.origin, answer.code), 0))
    // Resuming throws when the connection has gone meanwhile; then there is nothing left to read.
    if (writer.full && stream.readStatus === 'readable') yieldToWriter().catch(() => undefined)
  }

  /** Pauses reading requests while the peer is not reading its responses. */
  function yieldToWriter(): Promise<void> {
    stream.pause()
    // A frame cannot complete while the stream is paused.
    frameTimeout.stop()
    return writer.waitForCapacity().then(() => {
      if (stream.readStatus !== 'paused') return
      stream.resume()
      frameTimeout.update()
    })
  }
}
