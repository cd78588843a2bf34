import {
  AskeeError,
  type Clock,
  decode,
  encode,
  errorCode,
  isErrorCode,
  type Mesh,
  type NodeId,
  type ProtocolLimits,
  type ProtocolName,
  type RequestHandler,
  type RequestOptions,
  type Timers,
} from '@askee/core'
import { z } from 'zod'
import { orFail } from '../errors.ts'
import type { PeerClocks } from '../hierarchy/peer-clocks.ts'
import { FRAME_KINDS, type FrameKind, parseFrame } from './frame.ts'
import type { Session } from './session.ts'
import { FRAME_OVERHEAD_BYTES, type SessionService } from './sessions.ts'

const DEFAULT_TIMEOUT = 10_000
const DEFAULT_RESPONSE_BYTES = 1024 * 1024
const MAX_REFUSAL_BYTES = 256
/** The error code for a lost response: the request was handled, but the session ended before the response was encrypted. */
const RESPONSE_LOST = 'session/answer-lost'
/** The error codes by which a peer reports that it no longer has the session. Any other code concerns only one message. */
const SESSION_GONE =
  /^session\/(?:unknown|wrong-peer|ended|unreadable|unsigned|unusual|checkpoint-[a-z]+|answer-lost)$/

const REQUESTS = [FRAME_KINDS.request]
const RESPONSES = [FRAME_KINDS.answer, FRAME_KINDS.refusal]

const refusalSchema = z.strictObject({
  /** Who rejected the request: the protocol's handler, or the session layer before the handler saw the request. */
  origin: z.enum(['handler', 'session']),
  code: z.string().refine(isErrorCode),
})

export interface SealedMeshComponents {
  readonly mesh: Mesh
  readonly sessions: SessionService
  readonly clock: Clock
  readonly timers: Timers
  /** Receives whether the timestamp of a peer's request was acceptable. */
  readonly peerClocks?: Pick<PeerClocks, 'record'>
}

export interface SealedMeshInit {
  /** The conversation name of the encrypted sessions in which the requests of `protocols` are sent. */
  readonly conv: string
  readonly protocols: readonly ProtocolName[]
  /** Those of `protocols` that no work waits for. The session's encoding may delay their requests. */
  readonly background?: readonly ProtocolName[]
}

interface Channel {
  readonly conv: string
  readonly background: ReadonlySet<ProtocolName>
  /** For each peer with a delayed request, the function that sends it now. */
  readonly delayed: Map<NodeId, () => void>
}

/**
 * Wraps a mesh so that requests, responses and errors of the given protocols are end-to-end encrypted in sessions. The wrapper
 * never falls back to plaintext. If no session can be opened, a request fails with `mesh/unreachable`, and `details.code` gives
 * the reason. All other calls go to the wrapped mesh unchanged.
 */
export function createSealedMesh(
  components: SealedMeshComponents,
  { conv, protocols, background = [] }: SealedMeshInit,
): Mesh {
  const { mesh } = components
  const sealed = new Set(protocols)
  const channel: Channel = { conv, background: new Set(background), delayed: new Map() }
  return {
    self: mesh.self,
    start: (signal) => mesh.start(signal),
    stop: () => mesh.stop(),
    addresses: () => mesh.addresses(),
    peers: () => mesh.peers(),
    isConnected: (peer) => mesh.isConnected(peer),
    onPeer: (listener) => mesh.onPeer(listener),
    onConnectionReplaced: (listener) => mesh.onConnectionReplaced?.(listener) ?? (() => {}),
    dial: (address, signal) => mesh.dial(address, signal),
    request: (to, protocol, body, options) =>
      sealed.has(protocol)
        ? requestSealed(components, channel, to, protocol, body, options ?? {})
        : mesh.request(to, protocol, body, options),
    handle(protocol, limits, handler) {
      if (!sealed.has(protocol)) return mesh.handle(protocol, limits, handler)
      const framed = {
        ...limits,
        maxRequestBytes: limits.maxRequestBytes + FRAME_OVERHEAD_BYTES,
        maxResponseBytes: limits.maxResponseBytes + FRAME_OVERHEAD_BYTES,
      }
      return mesh.handle(protocol, framed, sealedHandler(components, conv, protocol, limits, handler))
    },
    publish: (topic, body) => mesh.publish(topic, body),
    subscribe: (topic, listener) => mesh.subscribe(topic, listener),
    putRecord: (record, options) => mesh.putRecord(record, options),
    getRecord: (key, options) => mesh.getRecord(key, options),
    closestKnown: (key, count) => mesh.closestKnown(key, count),
    closestPeers: (key, count, options) => mesh.closestPeers(key, count, options),
    putBlock: (bytes) => mesh.putBlock(bytes),
    getBlock: (digest, options) => mesh.getBlock(digest, options),
    downloadBlock: (digest, options) => mesh.downloadBlock(digest, options),
  }
}

/** Thrown if the peer did not process a request, which is therefore safe to retry. The message is an error code. */
class UnprocessedRequest extends Error {
  readonly code = this.message
}

async function requestSealed(
  components: SealedMeshComponents,
  { conv, background, delayed }: Channel,
  to: NodeId,
  protocol: ProtocolName,
  body: Uint8Array,
  options: RequestOptions,
): Promise<Uint8Array> {
  const { clock, timers, sessions } = components
  options.signal?.throwIfAborted()
  const timeout = options.timeout ?? DEFAULT_TIMEOUT
  const until = clock.monotonic() + timeout
  const deadline = new AbortController()
  const onAbort = (): void => deadline.abort(options.signal?.reason)
  options.signal?.addEventListener('abort', onAbort, { once: true })
  const cancel = timers.after(timeout, () =>
    deadline.abort(new AskeeError('mesh/timeout', `${to} did not answer ${protocol} within ${timeout} ms`)),
  )
  const { signal } = deadline
  /** Waits for `delay`, or until the next request to the same peer, so that requests keep their order. */
  const wait = (delay: number): Promise<void> =>
    new Promise((resolve) => {
      const release = (): void => {
        cancelDelay()
        delayed.delete(to)
        resolve()
      }
      const cancelDelay = timers.after(delay, release)
      delayed.get(to)?.()
      delayed.set(to, release)
    })
  let used: Session | undefined
  const send = async (): Promise<Uint8Array> => {
    const session = await sessions.to(to, conv, signal).catch((error: unknown) => {
      const code = errorCode(error)
      const isPassed =
        signal.aborted || code === undefined || (code.startsWith('mesh/') && code !== 'mesh/refused')
      throw isPassed ? error : unreachable(to, peerCode(error) ?? code, error)
    })
    used = session
    const delay = background.has(protocol) ? session.nextDelay('background') : 0
    if (delay > 0) await wait(delay)
    // Yield, so that the released request is sent first.
    else if (delayed.has(to)) await Promise.resolve(delayed.get(to)?.())
    const left = Math.max(1, until - clock.monotonic())
    return requestInSession(components, session, protocol, body, { ...options, signal, timeout: left })
  }
  try {
    return await send().catch(async (error: unknown) => {
      if (!(error instanceof UnprocessedRequest)) throw error
      const delay = used?.nextDelay('retry') ?? 0
      if (delay > 0) await wait(delay)
      return send()
    })
  } catch (error) {
    throw error instanceof UnprocessedRequest ? unreachable(to, error.code, error) : error
  } finally {
    cancel()
    options.signal?.removeEventListener('abort', onAbort)
  }
}

async function requestInSession(
  { mesh, sessions }: SealedMeshComponents,
  session: Session,
  protocol: ProtocolName,
  body: Uint8Array,
  options: RequestOptions,
): Promise<Uint8Array> {
  const maxBytes = options.maxResponseBytes ?? DEFAULT_RESPONSE_BYTES
  const { seq, bytes } = encryptRequest(session, protocol, body)
  let received: Uint8Array
  try {
    received = await mesh.request(session.peer, protocol, bytes, {
      ...options,
      maxResponseBytes: maxBytes + FRAME_OVERHEAD_BYTES,
    })
  } catch (error) {
    if (errorCode(error) !== 'mesh/refused') throw error
    const code = peerCode(error) ?? 'mesh/refused'
    if (SESSION_GONE.test(code)) sessions.forget(session, 'refused')
    if (code === RESPONSE_LOST) throw unreachable(session.peer, code, error)
    // Handlers respond inside the session, so a plaintext error means that the request was not processed.
    throw new UnprocessedRequest(code)
  }
  // If the response cannot be read, the peer may or may not have processed the request.
  const answer = orUnreachable(session.peer, () => {
    const frame = parseFrame(received)
    const isOurs = frame.sid === session.context.sid && frame.re === seq
    if (!isOurs) throw new AskeeError('session/answer', 'it answers something else')
    return session.accept(frame, session.decrypt(frame), { typ: protocol, kinds: RESPONSES })
  })
  if (answer.kind === FRAME_KINDS.refusal) {
    const { origin, code } = orUnreachable(session.peer, () =>
      decode(answer.body, refusalSchema, MAX_REFUSAL_BYTES),
    )
    // The error came inside the session, so the session is still valid on both sides.
    if (origin === 'session') throw new UnprocessedRequest(code)
    // Pass on only this mesh code. Any other would let the peer impersonate a local error.
    if (code === 'mesh/too-large') throw new AskeeError(code, `${session.peer} refused ${protocol}`)
    throw new AskeeError('mesh/refused', `${session.peer} refused ${protocol}: ${code}`, { code })
  }
  if (answer.body.byteLength > maxBytes) {
    throw new AskeeError(
      'mesh/too-large',
      `answer: expected at most ${maxBytes} bytes, received ${answer.body.byteLength}`,
    )
  }
  return answer.body
}

/** Runs `read`, and reports an AskeeError from it as `mesh/unreachable`. */
function orUnreachable<T>(peer: NodeId, read: () => T): T {
  try {
    return read()
  } catch (error) {
    throw error instanceof AskeeError ? unreachable(peer, error.code, error) : error
  }
}

/** Encrypts a request. Throws the retryable `UnprocessedRequest` if the session has ended since it was looked up. */
function encryptRequest(session: Session, typ: ProtocolName, body: Uint8Array): ReturnType<Session['seal']> {
  try {
    return session.seal(FRAME_KINDS.request, typ, body)
  } catch (error) {
    throw error instanceof AskeeError ? new UnprocessedRequest(error.code) : error
  }
}

function sealedHandler(
  { sessions, peerClocks }: SealedMeshComponents,
  conv: string,
  protocol: ProtocolName,
  limits: ProtocolLimits,
  handler: RequestHandler,
): RequestHandler {
  return async ({ from, body, signal }) => {
    const frame = parseFrame(body)
    const session = sessions.find(frame.sid, from)
    if (session.context.conv !== conv) {
      throw new AskeeError('session/conversation', `${protocol} is not part of ${session.context.conv}`)
    }
    const content = session.decrypt(frame)
    const reply = (kind: FrameKind, bytes: Uint8Array): Uint8Array =>
      orFail(
        RESPONSE_LOST,
        'the session ended before the answer',
        () => session.seal(kind, protocol, bytes, frame.seq).bytes,
      )
    const refuse = (origin: 'handler' | 'session', code: string): Uint8Array =>
      reply(FRAME_KINDS.refusal, encode({ origin, code }))
    let request: Uint8Array
    try {
      request = session.accept(frame, content, { typ: protocol, kinds: REQUESTS }).body
      peerClocks?.record(from, false)
    } catch (error) {
      const code = errorCode(error)
      if (code === 'session/stale' || code === 'session/future') peerClocks?.record(from, true)
      // If the error ended the session, no encrypted reply is possible.
      if (!(error instanceof AskeeError) || session.ended !== undefined) throw error
      return refuse('session', error.code)
    }
    if (request.byteLength > limits.maxRequestBytes) return refuse('handler', 'mesh/too-large')
    let answer: Uint8Array
    try {
      answer = await handler({ from, body: request, signal })
    } catch (error) {
      return refuse('handler', errorCode(error) ?? 'internal')
    }
    if (answer.byteLength > limits.maxResponseBytes) return refuse('handler', 'mesh/too-large')
    return reply(FRAME_KINDS.answer, answer)
  }
}

/** The error code that the peer sent. */
function peerCode(error: unknown): string | undefined {
  const { code } = (error as AskeeError<string, { code?: unknown }>).details
  return typeof code === 'string' && isErrorCode(code) ? code : undefined
}

function unreachable(peer: NodeId, code: string, cause?: unknown): AskeeError {
  return new AskeeError('mesh/unreachable', `no session with ${peer}: ${code}`, { code }, { cause })
}
