import { AskeeError, BoundedMap, type NodeId, type ProtocolName, type RequestOptions } from '@askee/core'
import { type Connection, type PeerId, type Stream, UnsupportedProtocolError } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import type { ConnectedPeers } from '../connections/connected-peers.ts'
import { withDeadline } from '../deadline.ts'
import {
  BULK_REQUEST_PROTOCOL,
  BULK_REQUEST_THRESHOLD_BYTES,
  BUSY_PEER_BACKOFF_MS,
  DEFAULT_MAX_RESPONSE_BYTES,
  DIAL_TIMEOUT_MS,
  MAX_REQUEST_STREAMS,
  REQUEST_PROTOCOL,
  REQUEST_TIMEOUT_MS,
} from '../defaults.ts'
import { type DialProgressOptions, startDialDeadline } from '../dial-deadline.ts'
import { explainDialFailure } from '../dial-failures.ts'
import { dialPeer } from '../dial-peer.ts'
import { refusalToError, toDialError } from '../errors.ts'
import type { MeshParts } from '../parts.ts'
import { joinLengthPrefixes } from '../patches/webrtc-messages.ts'
import { acknowledgeProgress, limitWindow } from '../patches/window-updates.ts'
import { isDirect } from '../reach/addresses.ts'
import { mayCarry } from '../reach/limited-relays.ts'
import { limitedRelayError, type PathTracker } from '../reach/path-tracker.ts'
import type { RelayFailover } from '../reach/relay-failover.ts'
import { RequestChannel } from './channel.ts'
import { serveRequestStream } from './inbound.ts'
import { InboundRequestQuota } from './inbound-quota.ts'
import type { RequestDispatcher } from './serving.ts'

const KINDS = [REQUEST_PROTOCOL, BULK_REQUEST_PROTOCOL]
const MAX_BUSY_PEERS = 256

interface Components extends MeshParts<'libp2p' | 'offences' | 'timers' | 'clock' | 'random'> {
  readonly failover: RelayFailover
  readonly paths: Pick<PathTracker, 'untilConnected'>
  readonly dispatcher: RequestDispatcher
  readonly peers: Pick<ConnectedPeers, 'beginRequest'>
}

interface OutboundRequest {
  readonly to: NodeId
  readonly protocol: ProtocolName
  readonly body: Uint8Array
  readonly options: RequestOptions
}

/**
 * Sends and serves requests. Opening a stream per request costs 0.8 ms of CPU, against 0.09 ms for reusing an open stream
 * (measured on loopback). So two streams to each peer are kept open: one for small bodies and one for large ones.
 */
export class RequestService {
  readonly #self: NodeId
  readonly #components: Components
  readonly #channels = new Map<string, Promise<RequestChannel>>()
  /** The request streams that are already open, so that a typical request need not wait for one. */
  readonly #open = new Map<string, RequestChannel>()
  /** The connection that carries each relayed request stream. */
  readonly #relayed = new WeakMap<RequestChannel, Connection>()
  /** For each inbound stream, the function that aborts its requests. */
  readonly #inbound = new Set<(reason: AskeeError) => void>()
  /** When requests may again dial each peer that was too busy to accept a connection, on the monotonic clock. */
  readonly #busyUntil = new BoundedMap<string, number>(MAX_BUSY_PEERS)
  readonly #foreign = new WeakSet<Connection>()
  readonly #quota = new InboundRequestQuota()
  /** Number and total size of the requests that this node has sent, and of their responses, since the node started. */
  readonly exchanged = { messages: 0, bytes: 0 }

  constructor(self: NodeId, components: Components) {
    this.#self = self
    this.#components = components
  }

  async start(): Promise<void> {
    const { libp2p, failover } = this.#components
    const serve = (stream: Stream, connection: Connection): void => {
      const from = connection.remotePeer.toString() as NodeId
      const abortAll = serveRequestStream(from, stream, this.#components, this.#quota)
      this.#inbound.add(abortAll)
      acknowledgeProgress(stream)
      joinLengthPrefixes(stream)
      // A paused stream is aborted if the peer's window is larger than its buffer.
      limitWindow(stream, stream.maxReadBufferLength)
      failover.follow(connection, stream)
      stream.addEventListener('close', () => this.#inbound.delete(abortAll))
    }
    for (const kind of KINDS)
      await libp2p.handle(kind, serve, {
        maxInboundStreams: MAX_REQUEST_STREAMS,
        runOnLimitedConnection: true,
      })
  }

  async stop(): Promise<void> {
    const reason = new AskeeError('mesh/stopped', 'the mesh was stopped')
    for (const abortAll of this.#inbound) abortAll(reason)
    for (const opening of this.#channels.values())
      opening.then((channel) => channel.close(reason)).catch(() => undefined)
    this.#channels.clear()
    this.#open.clear()
    await this.#components.libp2p.unhandle(KINDS)
  }

  /** Makes new requests to the peer open a stream on the best connection. Pending requests complete on their old stream. */
  move(to: NodeId): void {
    for (const kind of KINDS) {
      const name = nameOf(kind, to)
      const channel = this.#open.get(name)
      if (channel === undefined) continue
      this.#channels.delete(name)
      this.#open.delete(name)
      channel.retire()
    }
  }

  /** Opens the request stream in advance, so that the first request takes one round trip instead of three. */
  prepare(to: NodeId): void {
    void this.#channel(to, REQUEST_PROTOCOL)
  }

  /** Marks a connection to a standard relay. Requests to it then fail locally, instead of opening streams there. */
  markForeign(connection: Connection): void {
    this.#foreign.add(connection)
  }

  /** Whether the connection has a request stream in either direction. */
  usesConnection(connection: Connection): boolean {
    return connection.streams.some(({ protocol }) => KINDS.includes(protocol))
  }

  async request(
    to: NodeId,
    protocol: ProtocolName,
    body: Uint8Array,
    options: RequestOptions,
  ): Promise<Uint8Array> {
    options.signal?.throwIfAborted()
    if (to === this.#self) return this.#sendToSelf({ to, protocol, body, options })
    const end = this.#components.peers.beginRequest(to, protocol)
    const answer = await this.#send({ to, protocol, body, options }).finally(end)
    this.exchanged.messages += 2
    this.exchanged.bytes += body.byteLength + answer.byteLength
    return answer
  }

  async #send(request: OutboundRequest, mayMove = true): Promise<Uint8Array> {
    const { to, protocol, body, options } = request
    const isBulk = Math.max(body.byteLength, options.maxResponseBytes ?? 0) > BULK_REQUEST_THRESHOLD_BYTES
    const kind = isBulk ? BULK_REQUEST_PROTOCOL : REQUEST_PROTOCOL
    const open = this.#open.get(nameOf(kind, to))
    const channel = open ?? (await this.#within(this.#channel(to, kind), to, options))
    const relayed = this.#relayed.get(channel)
    if (relayed === undefined) return channel.request(protocol, body, options)
    const { failover, paths } = this.#components
    const isAllowed = mayCarry(relayed, protocol)
    // A stream that was still opening when the direct connection arrived has not been moved.
    if (mayMove && (!isAllowed || isDirect(failover.best(relayed.remotePeer) ?? relayed))) {
      await this.#within(paths.untilConnected(to), to, options)
      if (this.#open.get(nameOf(kind, to)) === channel) this.move(to)
      return this.#send(request, false)
    }
    if (!isAllowed) throw limitedRelayError(to)
    return this.#sendOverRelay(channel, relayed, request)
  }

  /** Fails over if the relay stalls. An idempotent request is then resent, and the first response wins. */
  async #sendOverRelay(
    channel: RequestChannel,
    relayed: Connection,
    request: OutboundRequest,
  ): Promise<Uint8Array> {
    const { to, protocol, body, options } = request
    const end = new AbortController()
    const signal = options.signal === undefined ? end.signal : AbortSignal.any([options.signal, end.signal])
    const timeout = options.timeout ?? REQUEST_TIMEOUT_MS
    const cancelTimer = this.#components.timers.after(timeout, () =>
      end.abort(new AskeeError('mesh/timeout', `${to} did not answer ${protocol} within ${timeout} ms`)),
    )
    const first = channel.request(protocol, body, { ...options, signal })
    let isRepeated = false
    const second = this.#components.failover.replaced(relayed, signal).then(() => {
      isRepeated = options.repeatable === true
      return isRepeated ? this.request(to, protocol, body, { ...options, signal }) : first
    })
    first.catch((error: unknown) => {
      if (!isRepeated) end.abort(error)
    })
    try {
      return await Promise.any([first, second])
    } catch (error) {
      throw (error as AggregateError).errors[0]
    } finally {
      cancelTimer()
      end.abort()
    }
  }

  /** Handles a request to this node locally, under the same limits, because libp2p cannot dial itself. */
  async #sendToSelf({ protocol, body, options }: OutboundRequest): Promise<Uint8Array> {
    const limit = options.maxResponseBytes ?? DEFAULT_MAX_RESPONSE_BYTES
    const timeout = options.timeout ?? REQUEST_TIMEOUT_MS
    const answer = await withDeadline(this.#components.timers, timeout, options.signal, (signal) =>
      this.#components.dispatcher.answer(this.#self, protocol, Uint8Array.from(body), limit, signal),
    )
    if ('body' in answer) return answer.body
    throw refusalToError(this.#self, protocol, answer.origin, answer.code)
  }

  #channel(to: NodeId, kind: string): Promise<RequestChannel> {
    const name = nameOf(kind, to)
    const existing = this.#channels.get(name)
    if (existing !== undefined) return existing
    const forget = (): void => {
      if (this.#channels.get(name) !== opening) return
      this.#channels.delete(name)
      this.#open.delete(name)
    }
    const opening = this.#dial(to, kind, forget)
    this.#channels.set(name, opening)
    opening.then((channel) => {
      if (!channel.closed && this.#channels.get(name) === opening) this.#open.set(name, channel)
    }, forget)
    return opening
  }

  async #dial(to: NodeId, kind: string, forget: () => void): Promise<RequestChannel> {
    const deadline = startDialDeadline(this.#components, DIAL_TIMEOUT_MS, {})
    try {
      const { connection, stream } = await this.#connect(peerIdFromString(to), kind, deadline.options)
      // libp2p writes to its peer store before it returns a stream. One that closed meanwhile emits no further event.
      if (stream.status !== 'open') throw new Error('the connection was closed')
      stream.addEventListener('remoteCloseWrite', forget)
      stream.addEventListener('close', forget)
      acknowledgeProgress(stream)
      joinLengthPrefixes(stream)
      this.#components.failover.follow(connection, stream)
      const channel = new RequestChannel(to, stream, this.#components.offences, this.#components.timers)
      if (!isDirect(connection)) this.#relayed.set(channel, connection)
      return channel
    } catch (error) {
      throw toDialError(to, error)
    } finally {
      deadline.clear()
    }
  }

  /** Opens a stream. It retries once if the connection closes meanwhile, because the peer may have switched to a better one. */
  async #connect(
    peer: PeerId,
    kind: string,
    options: DialProgressOptions,
    mayTryAgain = true,
  ): Promise<{ connection: Connection; stream: Stream }> {
    const { failover } = this.#components
    const { signal } = options
    let connection: Connection | undefined
    try {
      // Check open connections first: libp2p would redial a peer that is connected over a relay.
      connection = failover.best(peer) ?? (await this.#dialUnlessBusy(peer, options))
      if (this.#foreign.has(connection)) throw new UnsupportedProtocolError()
      const replaced = new AbortController()
      const opening = connection.newStream(kind, {
        signal: AbortSignal.any([signal, replaced.signal]),
        runOnLimitedConnection: true,
        maxOutboundStreams: MAX_REQUEST_STREAMS,
      })
      const stream = await failover.unlessReplaced(connection, opening)
      if (stream !== undefined) return { connection, stream }
      replaced.abort()
      return this.#connect(peer, kind, options, mayTryAgain)
    } catch (error) {
      const isClosed = connection
        ? connection.status !== 'open'
        : error instanceof Error && error.name === 'ConnectionClosedError'
      if (!isClosed || !mayTryAgain || signal.aborted) throw error
      return this.#connect(peer, kind, options, false)
    }
  }

  /** Leaves a busy peer alone for a while. Otherwise each retry of each of its volunteers would be another connection. */
  async #dialUnlessBusy(peer: PeerId, options: DialProgressOptions): Promise<Connection> {
    const { libp2p, clock, random } = this.#components
    if (clock.monotonic() < (this.#busyUntil.get(peer.toString()) ?? 0))
      throw new Error('it is receiving too many new connections')
    try {
      return await dialPeer(libp2p, peer, options)
    } catch (error) {
      const until = clock.monotonic() + BUSY_PEER_BACKOFF_MS + random.below(BUSY_PEER_BACKOFF_MS)
      if (explainDialFailure(error).cause === 'busy') this.#busyUntil.set(peer.toString(), until)
      throw error
    }
  }

  /** Waits for a stream or a path until the request times out. The dial continues, because other requests may be waiting for it. */
  #within<T>(opening: Promise<T>, to: NodeId, options: RequestOptions): Promise<T> {
    const timeout = options.timeout ?? REQUEST_TIMEOUT_MS
    const late = Promise.withResolvers<never>()
    const cancelTimer = this.#components.timers.after(timeout, () =>
      late.reject(new AskeeError('mesh/timeout', `${to} was not reached within ${timeout} ms`)),
    )
    const onAbort = (): void => late.reject(options.signal?.reason)
    options.signal?.addEventListener('abort', onAbort, { once: true })
    return Promise.race([opening, late.promise]).finally(() => {
      cancelTimer()
      options.signal?.removeEventListener('abort', onAbort)
    })
  }
}

function nameOf(kind: string, to: NodeId): string {
  return `${kind} ${to}`
}
