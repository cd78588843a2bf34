import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { isIP, type Server, type Socket } from 'node:net'
import { systemTimers } from '@askee/core'
import type { Listener, Transport, Upgrader } from '@libp2p/interface'
import { type WebSocketsComponents, webSockets } from '@libp2p/websockets'
import type { Multiaddr } from '@multiformats/multiaddr'
import { WebSocket, type WebSocketServer } from 'ws'
import type { TlsCertificate } from '../init.ts'
import { type ConnectOptions, connectTcp, connectTls } from '../transports/connect.ts'
import { ConnectError } from '../transports/connect-error.ts'
import { type DialOptionsResolver, toConnectOptions } from '../transports/dial-options.ts'
import { withOverrides } from './components.ts'

/** Maximum size of a WebSocket message. Noise frames have at most 64 KiB; the library's default is 100 MiB. */
const MAX_MESSAGE_BYTES = 1024 * 1024
/** An inbound socket that receives nothing for this long is closed. Live connections are pinged far more often. */
const IDLE_INTERVAL_MS = 120_000
/** Timeout of each step before the WebSocket is open: the first byte, the TLS handshake and the HTTP upgrade. */
export const WEBSOCKET_HANDSHAKE_TIMEOUT_MS = 15_000
const LOOPBACK = /^(127\.|::1$)/

/** Members of the transport and its listener that are not part of libp2p's types. */
interface TransportInternals {
  _connect(address: Multiaddr, options: { signal: AbortSignal }): Promise<WebSocket>
}
interface ListenerInternals {
  readonly server: Server
  readonly wsServer: WebSocketServer
  onWsServerConnection(websocket: WebSocket, request: IncomingMessage): void
}

/**
 * Creates libp2p's WebSocket transport over Askee's own sockets. Node's WebSocket client cannot choose a proxy per
 * address or restrict name resolution, and it hides the cause of a failure.
 */
export function webSocketTransport(
  policy: DialOptionsResolver,
  certificate: TlsCertificate | undefined,
): (components: WebSocketsComponents) => Transport {
  return (components) => {
    const tls = certificate === undefined ? {} : { https: certificate }
    const init = { ...tls, inboundHandshakeTimeout: WEBSOCKET_HANDSHAKE_TIMEOUT_MS }
    const transport = webSockets(init)(components) as Transport & TransportInternals
    transport._connect = async (address, { signal }) =>
      dial(address, toConnectOptions(address, policy, signal))
    const createListener = transport.createListener.bind(transport)
    transport.createListener = (options) => {
      const upgrader = abortingUnreadConnections(options.upgrader)
      return harden(createListener({ ...options, upgrader }) as Listener & ListenerInternals)
    }
    return transport
  }
}

async function dial(address: Multiaddr, options: ConnectOptions): Promise<WebSocket> {
  const { signal } = options
  const components = address.getComponents()
  const isSecure = components.some(({ name }) => name === 'tls' || name === 'wss')
  const name = components.find(({ name }) => name === 'sni')?.value ?? options.host
  const url = new URL(`${isSecure ? 'wss' : 'ws'}://${isIP(name) === 6 ? `[${name}]` : name}:${options.port}`)
  const socket = await (isSecure ? connectTls(options, name) : connectTcp(options))
  const websocket = new WebSocket(url, {
    createConnection: () => socket,
    perMessageDeflate: false,
    maxPayload: MAX_MESSAGE_BYTES,
  })
  websocket.binaryType = 'arraybuffer'
  // Without a listener, a malformed frame would crash the process.
  websocket.on('error', () => websocket.terminate())
  try {
    await once(websocket, 'open', { signal })
    return websocket
  } catch (error) {
    websocket.terminate()
    socket.destroy()
    const status = /^Unexpected server response: (\d+)/.exec((error as Error).message)?.[1]
    if (status === undefined) throw error
    throw new ConnectError('not-websocket', `${url.host} answers with HTTP ${status}, not with a WebSocket`)
  }
}

/**
 * Aborts a connection whose upgrade has failed while the client does not read. The listener would close it gracefully, and leave
 * the rejection unhandled if the client then disconnects.
 */
function abortingUnreadConnections(upgrader: Upgrader): Upgrader {
  const upgradeInbound: Upgrader['upgradeInbound'] = (connection, options) =>
    upgrader.upgradeInbound(connection, options).catch((error: Error) => {
      if (connection.writableNeedsDrain) connection.abort(error)
      throw error
    })
  return withOverrides(upgrader, { upgradeInbound })
}

/** Adds the limits that a public listener needs. */
function harden(listener: Listener & ListenerInternals): Listener {
  // A failed accept loses only that connection. libp2p removes its error listener once the port is bound.
  listener.server.on('error', () => {})
  listener.wsServer.options.maxPayload = MAX_MESSAGE_BYTES
  listener.server.on('connection', closeWhenIdle)
  const accept = listener.onWsServerConnection.bind(listener)
  listener.onWsServerConnection = (websocket, request) => {
    // The socket must stay the same object, because libp2p finds the handshake's timer by it.
    Object.defineProperty(request.socket, 'remoteAddress', { value: clientAddress(request) })
    accept(websocket, request)
  }
  return listener
}

function closeWhenIdle(socket: Socket): void {
  let received = 0
  const stop = systemTimers.every(IDLE_INTERVAL_MS, () => {
    if (socket.bytesRead === received) socket.destroy()
    received = socket.bytesRead
  })
  socket.once('close', stop)
}

/**
 * Returns the client's IP address. If the connection comes from a reverse proxy on this machine, the address is taken from
 * X-Forwarded-For, so that the proxy's clients do not all share one connection rate limit.
 */
function clientAddress({ socket, headers }: IncomingMessage): string | undefined {
  const forwarded = String(headers['x-forwarded-for']).split(',').at(-1)?.trim() ?? ''
  return LOOPBACK.test(socket.remoteAddress ?? '') && isIP(forwarded) !== 0 ? forwarded : socket.remoteAddress
}
