import dns, { type LookupAddress } from 'node:dns'
import { once } from 'node:events'
import { request as httpRequest, type IncomingMessage } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { connect, isIP, isIPv6, type LookupFunction, type Socket } from 'node:net'
import { unescape as percentDecode } from 'node:querystring'
import tls from 'node:tls'
import { systemTimers } from '@askee/core'
import { isLocalHost, isPrivateHost } from '../special-addresses.ts'
import { ConnectError } from './connect-error.ts'
import { type ProxySettings, parseProxyUrl, trustedCertificates, usesProxy } from './proxy-settings.ts'

/** Timeout of the local DNS lookup, after which the proxy resolves the name. Behind a proxy, local DNS often hangs. */
const LOCAL_LOOKUP_MS = 500
const HTTPS_PORT = 443
/** How long a connection through the proxy is tried before a direct one is tried too. Must be well below the dial timeout. */
const PROXY_HEAD_START_MS = 1000

type Connect = (signal: AbortSignal) => Promise<Socket>

export interface ConnectOptions {
  readonly host: string
  readonly port: number
  /** Restricts DNS resolution to IPv4 or IPv6. */
  readonly family?: 4 | 6 | undefined
  /** Whether a name may resolve to a private address. It must be false for a name that a remote party chose. */
  readonly allowPrivate: boolean
  readonly proxy: ProxySettings | undefined
  readonly signal: AbortSignal
}

/** Opens a TCP connection, through the proxy if one applies. Aborting the signal does not close an open connection. */
export async function connectTcp(options: ConnectOptions): Promise<Socket> {
  const { host, port, family, allowPrivate, proxy, signal } = options
  if (proxy !== undefined && usesProxy(proxy, host, port)) {
    const resolved = isIP(host) === 0 ? await resolveLocally(host) : [host]
    if (!resolved.some(allowPrivate ? isLocalHost : isPrivateHost)) {
      // Only the proxy knows where this name leads, so a peer must not use it to probe ports.
      if (resolved.length === 0 && !allowPrivate && port !== HTTPS_PORT)
        throw new ConnectError('name-not-found', `the name ${host} was not found`)
      return openTunnel(proxy, `${isIPv6(host) ? `[${host}]` : host}:${port}`, signal)
    }
  }
  const lookup = allowPrivate ? {} : { lookup: lookupPublic }
  const socket = connect({ host, port, family, noDelay: true, keepAlive: true, ...lookup })
  return opened(socket, 'connect', signal)
}

/** Like `connectTcp`, but connects directly if the proxy fails or is silent, because most proxies tunnel only to port 443. */
export function connectTcpWithFallback(options: ConnectOptions): Promise<Socket> {
  const { proxy, host, port } = options
  if (proxy === undefined || !usesProxy(proxy, host, port)) return connectTcp(options)
  return connectEither(
    (signal) => connectTcp({ ...options, signal }),
    (signal) => connectTcp({ ...options, signal, proxy: undefined }),
    options.signal,
  )
}

/** Returns the socket that opens first, and aborts the other attempt. If both fail, it throws the proxy's error. */
export async function connectEither(
  viaProxy: Connect,
  directly: Connect,
  signal: AbortSignal,
): Promise<Socket> {
  const [stopTunnel, stopDirect] = [new AbortController(), new AbortController()]
  const headStart = Promise.withResolvers<void>()
  const cancel = systemTimers.after(PROXY_HEAD_START_MS, headStart.resolve)
  const tunnel = viaProxy(AbortSignal.any([signal, stopTunnel.signal]))
  const direct = headStart.promise.then(() => directly(AbortSignal.any([signal, stopDirect.signal])))
  tunnel.then(
    () => stopDirect.abort(),
    () => headStart.resolve(),
  )
  direct.then(
    () => stopTunnel.abort(),
    () => {},
  )
  return Promise.any([tunnel, direct])
    .catch(() => tunnel)
    .finally(cancel)
}

/** Like `connectTcp`, with TLS. The server's certificate must be valid for `servername`, which defaults to the host. */
export async function connectTls(options: ConnectOptions, servername = options.host): Promise<Socket> {
  const plain = await connectTcp(options)
  const socket = tls.connect({
    socket: plain,
    host: servername,
    ...(isIP(servername) === 0 ? { servername } : {}),
    secureContext: trustedAuthorities(),
  })
  // The traffic counter of @askee/idle/profile sees only the plain socket, which TLS reads and writes natively.
  plain.emit('wrapped', socket)
  return opened(socket, 'secureConnect', options.signal)
}

let secureContext: tls.SecureContext | undefined

function trustedAuthorities(): tls.SecureContext {
  secureContext ??= tls.createSecureContext({ ca: trustedCertificates() })
  return secureContext
}

async function opened(socket: Socket, event: string, signal: AbortSignal): Promise<Socket> {
  try {
    await once(socket, event, { signal })
    return socket
  } catch (error) {
    socket.on('error', () => {}).destroy()
    throw error
  }
}

function resolveLocally(host: string): Promise<string[]> {
  return new Promise((resolve) => {
    const cancel = systemTimers.after(LOCAL_LOOKUP_MS, () => resolve([]))
    dns.lookup(host, { all: true }, (_error, found: LookupAddress[] | undefined) => {
      cancel()
      resolve(found?.map(({ address }) => address) ?? [])
    })
  })
}

/** A DNS lookup that returns only public addresses. It runs at connect time, so DNS rebinding cannot bypass it. */
const lookupPublic: LookupFunction = (host, options, done) => {
  dns.lookup(host, { ...options, all: true }, (error, found: LookupAddress[] | undefined) => {
    const usable = found?.filter(({ address }) => !isPrivateHost(address)) ?? []
    const [first] = usable
    if (error !== null) done(error, [])
    else if (first === undefined)
      done(new ConnectError('private-address', `${host} leads into a private network`), [])
    else if (options.all === true) done(null, usable)
    else done(null, first.address, first.family)
  })
}

/** Asks the proxy for a tunnel to `target` with CONNECT (RFC 9110, section 9.3.6). */
async function openTunnel(settings: ProxySettings, target: string, signal: AbortSignal): Promise<Socket> {
  const proxy = parseProxyUrl(settings)
  if (proxy === undefined)
    throw new ConnectError('proxy-setting', 'HTTPS_PROXY is not the URL of an HTTP proxy')
  const login = Buffer.from(`${percentDecode(proxy.username)}:${percentDecode(proxy.password)}`)
  const request = (proxy.protocol === 'https:' ? httpsRequest : httpRequest)(proxy.origin, {
    method: 'CONNECT',
    path: target,
    agent: false,
    headers: {
      host: target,
      connection: 'keep-alive',
      ...(proxy.username === '' ? {} : { 'proxy-authorization': `Basic ${login.toString('base64')}` }),
    },
    ...(proxy.protocol === 'https:'
      ? // Without it Node would verify the proxy's certificate against the Host header.
        { servername: isIP(proxy.hostname) === 0 ? proxy.hostname : '', secureContext: trustedAuthorities() }
      : {}),
  })
  const answer = await once(request.end(), 'connect', { signal }).catch((error: NodeJS.ErrnoException) => {
    const isWaiting = signal.aborted && request.socket?.connecting === false
    request.on('error', () => {}).destroy()
    if (isWaiting)
      throw new ConnectError('proxy-failed', `the proxy ${proxy.host} got no answer from ${target}`)
    const reason = signal.aborted ? 'timeout' : error.code
    throw new ConnectError('proxy-unreachable', `the proxy ${proxy.host} cannot be reached (${reason})`)
  })
  const [{ statusCode: status = 0 }, socket, head] = answer as [IncomingMessage, Socket, Buffer]
  if (status >= 200 && status < 300) {
    if (head.byteLength > 0) socket.unshift(head)
    return socket.setNoDelay().setKeepAlive(true)
  }
  socket.destroy()
  if (status === 407 || status === 401)
    throw new ConnectError('proxy-login', `the proxy ${proxy.host} requires a valid login (HTTP ${status})`)
  if (status >= 500)
    throw new ConnectError('proxy-failed', `the proxy ${proxy.host} cannot reach ${target} (HTTP ${status})`)
  throw new ConnectError('proxy-refused', `the proxy ${proxy.host} does not allow ${target} (HTTP ${status})`)
}
