import { AskeeError, type NodeId, type ProtocolName, type RequestOptions, type Timers } from '@askee/core'
import type { Connection, Libp2p, PeerId, Stream } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { withDeadline } from '../deadline.ts'
import {
  BULK_BYTES,
  BULK_PROTOCOL,
  DIAL_TIMEOUT_MS,
  MAX_REQUEST_STREAMS,
  REQUEST_PROTOCOL,
  REQUEST_TIMEOUT_MS,
  RESPONSE_BYTES,
} from '../defaults.ts'
import { dialError, refusedError } from '../errors.ts'
import type { Offences } from '../offences.ts'
import { isDirect } from '../reach/addresses.ts'
import type { RelayPaths } from '../reach/relay-paths.ts'
import { RequestChannel } from './channel.ts'
import { InboundRequests } from './inbound.ts'
import { Inflow } from './inflow.ts'
import type { Serving } from './serving.ts'

type Kind = typeof REQUEST_PROTOCOL | typeof BULK_PROTOCOL

/**
 * Requests between this node and others. A stream for every request costs 0.8 ms of a core, a frame on a
 * stream that is already open 0.09 ms (measured on loopback), so each direction to a peer keeps one stream
 * for small bodies and one for large.
 */
export class Requests {
  readonly #self: NodeId
  readonly #libp2p: Libp2p
  readonly #paths: RelayPaths
  readonly #serving: Serving
  readonly #offences: Offences
  readonly #timers: Timers
  readonly #channels = new Map<string, Promise<RequestChannel>>()
  /** Those of `#channels` that are open: the usual request waits for nothing. */
  readonly #open = new Map<string, RequestChannel>()
  /** The connections of channels over a relay. */
  readonly #relayed = new WeakMap<RequestChannel, Connection>()
  readonly #inbound = new Set<InboundRequests>()
  readonly #inflow = new Inflow()
  /** Requests of this node, their answers, and the bytes in both, since the start. */
  readonly exchanged = { messages: 0, bytes: 0 }

  constructor(
    self: NodeId,
    libp2p: Libp2p,
    paths: RelayPaths,
    serving: Serving,
    offences: Offences,
    timers: Timers,
  ) {
    this.#self = self
    this.#libp2p = libp2p
    this.#paths = paths
    this.#serving = serving
    this.#offences = offences
    this.#timers = timers
  }

  async start(): Promise<void> {
    for (const kind of [REQUEST_PROTOCOL, BULK_PROTOCOL]) {
      await this.#libp2p.handle(
        kind,
        (stream, connection) => {
          const from = connection.remotePeer.toString() as NodeId
          const inbound = new InboundRequests(
            from,
            stream,
            this.#serving,
            this.#offences,
            this.#timers,
            this.#inflow,
          )
          this.#inbound.add(inbound)
          this.#paths.follow(connection, stream)
          stream.addEventListener('close', () => this.#inbound.delete(inbound))
        },
        { maxInboundStreams: MAX_REQUEST_STREAMS, runOnLimitedConnection: true },
      )
    }
  }

  async stop(): Promise<void> {
    const reason = new AskeeError('mesh/stopped', 'the mesh was stopped')
    for (const inbound of this.#inbound) inbound.abortAll(reason)
    const channels = [...this.#channels.values()]
    this.#channels.clear()
    this.#open.clear()
    for (const opening of channels) {
      void opening.then(
        (channel) => channel.close(reason),
        () => undefined,
      )
    }
    await this.#libp2p.unhandle([REQUEST_PROTOCOL, BULK_PROTOCOL])
  }

  /** There is a better connection to the peer: what was asked is answered where it was, new requests go over that one. */
  move(to: NodeId): void {
    for (const kind of [REQUEST_PROTOCOL, BULK_PROTOCOL] as const) {
      const name = nameOf(kind, to)
      const channel = this.#open.get(name)
      if (channel === undefined) continue
      this.#channels.delete(name)
      this.#open.delete(name)
      channel.retire()
    }
  }

  /** Opens the stream for small requests to a connected peer: the first one then waits for one round trip, not for three. */
  prepare(to: NodeId): void {
    void this.#channel(to, REQUEST_PROTOCOL)
  }

  /** Whether requests of either side may run over the connection. */
  runOver(connection: Connection): boolean {
    return connection.streams.some(
      ({ protocol }) => protocol === REQUEST_PROTOCOL || protocol === BULK_PROTOCOL,
    )
  }

  async request(
    to: NodeId,
    protocol: ProtocolName,
    body: Uint8Array,
    options: RequestOptions,
  ): Promise<Uint8Array> {
    options.signal?.throwIfAborted()
    if (to === this.#self) return this.#askSelf(protocol, body, options)
    const answer = await this.#ask(to, protocol, body, options)
    this.exchanged.messages += 2
    this.exchanged.bytes += body.byteLength + answer.byteLength
    return answer
  }

  async #ask(
    to: NodeId,
    protocol: ProtocolName,
    body: Uint8Array,
    options: RequestOptions,
  ): Promise<Uint8Array> {
    const bulk = body.byteLength > BULK_BYTES || (options.maxResponseBytes ?? 0) > BULK_BYTES
    const kind = bulk ? BULK_PROTOCOL : REQUEST_PROTOCOL
    const open = this.#open.get(nameOf(kind, to))
    const channel = open ?? (await this.#within(this.#channel(to, kind), to, options))
    const relayed = this.#relayed.get(channel)
    if (relayed === undefined) return channel.request(protocol, body, options)
    return this.#askOverRelay(channel, relayed, to, protocol, body, options)
  }

  /** While nothing comes over the relay another one is looked for. What may be repeated is then asked over both, and the first answer counts. */
  async #askOverRelay(
    channel: RequestChannel,
    relayed: Connection,
    to: NodeId,
    protocol: ProtocolName,
    body: Uint8Array,
    options: RequestOptions,
  ): Promise<Uint8Array> {
    const end = new AbortController()
    const signal = options.signal === undefined ? end.signal : AbortSignal.any([options.signal, end.signal])
    const timeout = options.timeout ?? REQUEST_TIMEOUT_MS
    const cancelTimer = this.#timers.after(timeout, () =>
      end.abort(new AskeeError('mesh/timeout', `${to} did not answer ${protocol} within ${timeout} ms`)),
    )
    const first = channel.request(protocol, body, { ...options, signal })
    let isRepeated = false
    const second = this.#paths.replaced(relayed, signal).then(() => {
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

  /** The same rules as for others, without a connection: libp2p does not dial itself. */
  async #askSelf(protocol: ProtocolName, body: Uint8Array, options: RequestOptions): Promise<Uint8Array> {
    const limit = options.maxResponseBytes ?? RESPONSE_BYTES
    const timeout = options.timeout ?? REQUEST_TIMEOUT_MS
    const answer = await withDeadline(this.#timers, timeout, options.signal, (signal) =>
      this.#serving.answer(this.#self, protocol, Uint8Array.from(body), limit, signal),
    )
    if ('body' in answer) return answer.body
    throw refusedError(this.#self, protocol, answer.origin, answer.code)
  }

  #channel(to: NodeId, kind: Kind): Promise<RequestChannel> {
    const name = nameOf(kind, to)
    const held = this.#channels.get(name)
    if (held !== undefined) return held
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

  async #dial(to: NodeId, kind: Kind, forget: () => void): Promise<RequestChannel> {
    const deadline = new AbortController()
    const cancelTimer = this.#timers.after(DIAL_TIMEOUT_MS, () =>
      deadline.abort(new AskeeError('mesh/unreachable', `${to} did not accept the connection`)),
    )
    try {
      const { connection, stream } = await this.#connect(peerIdFromString(to), kind, deadline.signal)
      stream.addEventListener('remoteCloseWrite', forget)
      stream.addEventListener('close', forget)
      this.#paths.follow(connection, stream)
      const channel = new RequestChannel(to, stream, this.#offences, this.#timers)
      if (!isDirect(connection)) this.#relayed.set(channel, connection)
      return channel
    } catch (error) {
      throw dialError(to, error)
    } finally {
      cancelTimer()
    }
  }

  /** Once more where the connection was closed while it was opened: the other end may have found a better one at that moment. */
  async #connect(
    peer: PeerId,
    kind: Kind,
    signal: AbortSignal,
    mayTryAgain = true,
  ): Promise<{ connection: Connection; stream: Stream }> {
    let connection: Connection | undefined
    try {
      // Without a look at what is open, libp2p would dial again whoever is connected over a relay.
      connection = this.#paths.best(peer) ?? (await this.#libp2p.dial(peer, { signal }))
      const replaced = new AbortController()
      const opening = connection.newStream(kind, {
        signal: AbortSignal.any([signal, replaced.signal]),
        runOnLimitedConnection: true,
        maxOutboundStreams: MAX_REQUEST_STREAMS,
      })
      const stream = await this.#paths.unlessReplaced(connection, opening)
      if (stream !== undefined) return { connection, stream }
      replaced.abort()
      return this.#connect(peer, kind, signal, mayTryAgain)
    } catch (error) {
      const isClosed =
        connection === undefined ? errorName(error) === 'ConnectionClosedError' : connection.status !== 'open'
      if (!isClosed || !mayTryAgain || signal.aborted) throw error
      return this.#connect(peer, kind, signal, false)
    }
  }

  /** The channel, or the request's own deadline: others may still wait for the same channel. */
  #within(opening: Promise<RequestChannel>, to: NodeId, options: RequestOptions): Promise<RequestChannel> {
    const timeout = options.timeout ?? REQUEST_TIMEOUT_MS
    const late = Promise.withResolvers<never>()
    const cancelTimer = this.#timers.after(timeout, () =>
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

function errorName(error: unknown): string | undefined {
  return error instanceof Error ? error.name : undefined
}

function nameOf(kind: Kind, to: NodeId): string {
  return `${kind} ${to}`
}
