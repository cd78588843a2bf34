import { once } from 'node:events'
import { createReadStream } from 'node:fs'
import { readFile, stat } from 'node:fs/promises'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import { Server as HttpsServer } from 'node:https'
import { type AddressInfo, connect, type Socket } from 'node:net'
import { extname } from 'node:path'
import { pipeline } from 'node:stream/promises'
import type { TLSSocket } from 'node:tls'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import { AskeeError, errorText, type Logger } from '@askee/core'
import { subscriberOf, type TlsCertificate } from '@askee/network'
import { ConnectionLimiter, type ConnectionLimits } from './connection-limiter.ts'
import { planFileResponse } from './file-range.ts'

const ACME_PROTOCOL = 'acme-tls/1'
const HANDSHAKE_TIMEOUT_MS = 15_000
/** Agents ping far more often. */
const IDLE_TIMEOUT_MS = 120_000
/**
 * Limits the connections of visitors. One address may be a classroom, where each browser opens up to six. WebSockets count only
 * until the agent accepts them, because it has limits of its own.
 */
const DEFAULT_CONNECTION_LIMITS: ConnectionLimits = { perAddress: 600, total: 2000 }
/** A connection with more unanswered requests is closed. Browsers send one at a time. */
const MAX_UNANSWERED_REQUESTS = 4
/** Node would otherwise answer requests without a host itself, outside that limit. */
const HTTP_OPTIONS = { requireHostHeader: false }
const CHUNK_BYTES = 64 * 1024
const CONTENT_TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.txt': 'text/plain; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.png': 'image/png',
  '.jpg': 'image/jpeg',
}
const LISTEN_REMEDIES: Readonly<Record<string, string>> = {
  EACCES:
    'it needs privileges. Add --install-service, which grants only that privilege, or use --behind-proxy',
  EADDRINUSE: 'another program uses it. If that is your web server, use --behind-proxy with a free port',
}

/** A response. The extension of `name` gives its type. Without `content`, `name` is the path of a file. */
export interface SiteFile {
  readonly name: string
  readonly content?: string | Uint8Array
  /** Whether the file stays the same while the server runs. It is then compressed once, and cached. */
  readonly isStatic?: boolean
  readonly status?: number
  readonly location?: string
}

interface WebServerInit {
  /** If true, a reverse proxy terminates TLS, and its X-Forwarded-For is trusted. */
  readonly isBehindProxy: boolean
  /** The loopback port of the agent's WebSocket listener. */
  readonly agentPort: number
  readonly site: (path: string) => Promise<SiteFile>
  readonly logger: Logger
  readonly limits?: ConnectionLimits
}

/** The public port of a project's server. It serves the site, and forwards WebSockets to the agent. */
export class WebServer {
  readonly #init: WebServerInit
  readonly #server: Server
  readonly #limiter: ConnectionLimiter
  /** Open connections by `endpointsOf`, which is all that a TLS socket shares with its TCP socket. */
  readonly #connections = new Map<string, { socket: Socket; release(): void }>()
  readonly #unanswered = new WeakMap<Socket, number>()
  readonly #compressed = new Map<string, Promise<Uint8Array>>()
  /** The answer to a pending ACME challenge. */
  challenge: TlsCertificate | undefined

  constructor(init: WebServerInit) {
    this.#init = init
    const server: Server = init.isBehindProxy
      ? createServer(HTTP_OPTIONS)
      : createTlsServer(() => this.challenge)
    this.#server = server
    server.headersTimeout = HANDSHAKE_TIMEOUT_MS
    server.timeout = IDLE_TIMEOUT_MS
    const { perAddress, total } = init.limits ?? DEFAULT_CONNECTION_LIMITS
    // Behind a proxy, all connections have its address.
    this.#limiter = new ConnectionLimiter({ perAddress: init.isBehindProxy ? Infinity : perAddress, total })
    server.on('connection', (socket) => this.#accept(socket))
    server.on('upgrade', (request, socket, head) => this.#forward(request, socket as Socket, head))
    server.on('checkExpectation', (request, response) => server.emit('request', request, response))
    server.on('request', (request, response) => {
      if (!this.#admitRequest(request.socket, response)) return
      this.#respond(request, response).catch((error: unknown) => {
        if (response.headersSent) return void response.destroy()
        init.logger.warn({ error: errorText(error) }, 'a web request failed')
        response.writeHead(500).end()
      })
    })
  }

  /** Returns the bound port. @throws AskeeError `server/listen` */
  async listen(port: number, host?: string): Promise<number> {
    await once(this.#server.listen(port, host), 'listening').catch((cause: NodeJS.ErrnoException) => {
      const text = `cannot listen on port ${port}: ${LISTEN_REMEDIES[cause.code ?? ''] ?? cause.message}`
      throw new AskeeError('server/listen', text, { port }, { cause })
    })
    this.#server.on('error', (error) => this.#init.logger.warn({ error: errorText(error) }, 'accept failed'))
    return (this.#server.address() as AddressInfo).port
  }

  /** Open connections are not affected. */
  setCertificate(certificate: TlsCertificate): void {
    if (this.#server instanceof HttpsServer) this.#server.setSecureContext(certificate)
  }

  close(): void {
    this.#server.close()
    for (const { socket } of this.#connections.values()) socket.destroy()
  }

  #accept(socket: Socket): void {
    const key = endpointsOf(socket)
    const release = this.#limiter.admit(subscriberOf(addressOf(socket)), socket)
    this.#connections.set(key, { socket, release })
    socket.once('close', () => {
      release()
      if (this.#connections.get(key)?.socket === socket) this.#connections.delete(key)
    })
  }

  #admitRequest(socket: Socket, response: ServerResponse): boolean {
    const unanswered = this.#unanswered.get(socket) ?? 0
    if (unanswered >= MAX_UNANSWERED_REQUESTS) dropConnection(socket)
    if (socket.destroyed) return false
    this.#unanswered.set(socket, unanswered + 1)
    response.once('finish', () => this.#unanswered.set(socket, (this.#unanswered.get(socket) ?? 1) - 1))
    return true
  }

  async #respond({ method, url = '/', headers }: IncomingMessage, response: ServerResponse): Promise<void> {
    if (method !== 'GET' && method !== 'HEAD')
      return void response.writeHead(405, { allow: 'GET, HEAD', connection: 'close' }).end()
    const file = await this.#init.site(url.replace(/\?.*/s, ''))
    const { name, status = 200, location } = file
    const isCompressed = file.isStatic === true && /\bgzip\s*(,|$)/.test(String(headers['accept-encoding']))
    const plan =
      file.content === undefined ? planFileResponse(headers, await stat(name), isCompressed) : undefined
    const hasBody = method === 'GET' && (plan === undefined || plan.status < 300)
    const content = isCompressed ? await this.#compress(name) : file.content
    response.writeHead(plan?.status ?? status, {
      'content-type': CONTENT_TYPES[extname(name)] ?? 'application/octet-stream',
      ...(content !== undefined && { 'content-length': Buffer.byteLength(content) }),
      ...plan?.headers,
      'cache-control': 'no-cache',
      'content-security-policy': "frame-ancestors 'none'",
      'x-content-type-options': 'nosniff',
      // Browsers allow shared memory, which tasks in a tab need, only with these two.
      'cross-origin-opener-policy': 'same-origin',
      'cross-origin-embedder-policy': 'require-corp',
      ...(isCompressed && { 'content-encoding': 'gzip', vary: 'accept-encoding' }),
      ...(location === undefined ? {} : { location }),
    })
    if (!hasBody) return void response.end()
    // Pipelined requests wait without an open file.
    if (response.socket === null) await once(response, 'socket')
    // For a closed response, `pipeline` would throw and leave the file open.
    if (response.destroyed) return
    await pipeline(content === undefined ? createReadStream(name, plan?.range) : chunksOf(content), response)
  }

  #compress(path: string): Promise<Uint8Array> {
    const compressed =
      this.#compressed.get(path) ?? readFile(path).then((bytes) => promisify(gzip)(bytes, { level: 9 }))
    this.#compressed.set(path, compressed)
    compressed.catch(() => this.#compressed.delete(path))
    return compressed
  }

  /** The agent limits new connections per client, and takes the client's address from X-Forwarded-For. */
  #forward({ headers }: IncomingMessage, socket: Socket, head: Buffer): void {
    const { isBehindProxy, agentPort } = this.#init
    const client = (isBehindProxy && headers['x-forwarded-for']) || addressOf(socket)
    const connection = this.#connections.get(endpointsOf(socket))
    const lines = Object.entries({ ...headers, 'x-forwarded-for': client }).map(
      ([name, value]) => `${name}: ${value}\r\n`,
    )
    const agent = connect({ host: '127.0.0.1', port: agentPort, noDelay: true })
    agent.write(Buffer.concat([Buffer.from(`GET / HTTP/1.1\r\n${lines.join('')}\r\n`, 'latin1'), head]))
    const destroy = (): void => {
      socket.destroy()
      agent.destroy()
    }
    socket.on('timeout', destroy).on('error', destroy).once('close', destroy)
    agent.on('error', destroy).once('close', () => socket.destroySoon())
    agent.once('data', (reply) => reply.toString('latin1', 0, 12) === 'HTTP/1.1 101' && connection?.release())
    socket.pipe(agent).pipe(socket)
  }
}

/**
 * Closes a connection, and makes its parser fail at the next request. Node would otherwise parse the thousands of requests that
 * it has already read, and block the event loop meanwhile. No public API prevents that.
 */
function dropConnection(socket: Socket & { parser?: { onIncoming(): number } | null }): void {
  if (socket.parser) socket.parser.onIncoming = () => -1
  socket.destroy()
}

function addressOf({ remoteAddress = '' }: Socket): string {
  return remoteAddress.replace(/^::ffff:/, '')
}

function endpointsOf({ localAddress, remoteAddress, remotePort }: Socket): string {
  return `${localAddress} ${remoteAddress} ${remotePort}`
}

/** TLS encrypts a whole write at once, so a visitor who reads nothing would otherwise hold a copy of the content. */
function* chunksOf(content: string | Uint8Array): Generator<Uint8Array> {
  const bytes = typeof content === 'string' ? Buffer.from(content) : content
  for (let at = 0; at < bytes.length; at += CHUNK_BYTES) yield bytes.subarray(at, at + CHUNK_BYTES)
}

function createTlsServer(getChallenge: () => TlsCertificate | undefined): HttpsServer {
  return new HttpsServer({
    ...HTTP_OPTIONS,
    handshakeTimeout: HANDSHAKE_TIMEOUT_MS,
    ALPNCallback(this: TLSSocket, { protocols }) {
      const challenge = getChallenge()
      if (challenge === undefined || !protocols.includes(ACME_PROTOCOL))
        return protocols.find((protocol) => protocol.startsWith('http/1.'))
      this.setKeyCert(challenge)
      return ACME_PROTOCOL
    },
  })
}
