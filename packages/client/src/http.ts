import { existsSync } from 'node:fs'
import { lstat } from 'node:fs/promises'
import { type IncomingMessage, type RequestOptions, request } from 'node:http'
import { dirname, join } from 'node:path'
import type { Duplex } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { AskeeError, findOtherLockHost } from '@askee/core'
import { REPAIR_NEEDED_FILE } from './repair-markers.ts'
import { type HttpCall, type Transport, toAskeeError } from './transport.ts'

/** The largest response that is read into memory. */
const MAX_RESPONSE_BYTES = 512 * 1024 * 1024

/** How a transport reaches its agent, and how it reports failures. */
interface Endpoint {
  connect(): Promise<RequestOptions>
  /** The error for a request that got no response. */
  unreachable(cause: unknown): AskeeError
  /** The error for an incomplete response. */
  cut(cause: unknown): AskeeError
}

/** Creates a transport over the agent's Unix socket. Requests throw `client/foreign-socket` if another user owns it. */
export function createSocketTransport(socket: string, dataDirectory: string): Transport {
  return createTransport({
    connect: () => assertOwnSocket(socket, dataDirectory).then(() => ({ socketPath: socket })),
    unreachable: (cause) => unreachable(socket, dataDirectory, cause),
    cut: (cause) => new AskeeError('client/cut', 'the agent stopped before it answered', {}, { cause }),
  })
}

/** Creates a transport that sends each request on a new connection from `connect`. */
export function createRemoteTransport(host: string, connect: () => Promise<Duplex>): Transport {
  const text = `the connection to the agent on ${host} was lost`
  return createTransport({
    connect: () => connect().then((stream) => ({ createConnection: () => stream })),
    unreachable: (cause) => new AskeeError('client/unreachable', text, { host }, { cause }),
    cut: (cause) => new AskeeError('client/cut', text, { host }, { cause }),
  })
}

function createTransport(endpoint: Endpoint): Transport {
  return async (call) => {
    const response = await exchange(endpoint, call)
    const parts = (): AsyncGenerator<Uint8Array> => readChunks(response, endpoint)
    const status = response.statusCode ?? 500
    if (status >= 400) throw toAskeeError(await readAll(parts()), status)
    return { bytes: () => readAll(parts()), parts }
  }
}

async function exchange(endpoint: Endpoint, call: HttpCall): Promise<IncomingMessage> {
  const { method, path, body, contentType = 'application/json', signal } = call
  const connection = await endpoint.connect()
  const content = body && {
    'content-type': contentType,
    'content-length': 'pieces' in body ? body.length : body.byteLength,
  }
  return new Promise<IncomingMessage>((resolve, reject) => {
    const headers = { host: 'askee', ...content }
    const outgoing = request({ ...connection, method, path, headers, signal }, resolve)
    outgoing.on('error', (cause) => reject(signal?.aborted ? signal.reason : endpoint.unreachable(cause)))
    if (body === undefined) outgoing.end()
    // The Node of old Electron versions accepts only a Buffer.
    else if (!('pieces' in body)) outgoing.end(Buffer.from(body))
    // The agent reports a truncated body itself. This reports errors of the source, such as an unreadable file.
    else pipeline(body.pieces, outgoing).catch(reject)
  })
}

/**
 * Refuses a socket of another user, because requests can contain passphrases. Symbolic links are refused too: their
 * target could change between this check and the connection.
 */
export async function assertOwnSocket(path: string, dataDirectory: string = dirname(path)): Promise<void> {
  const self = process.geteuid?.() ?? 0
  if (self === 0) return
  const entry = await lstat(path).catch((cause: unknown) => {
    throw unreachable(path, dataDirectory, cause)
  })
  if (!entry.isSymbolicLink() && (entry.uid === 0 || entry.uid === self)) return
  throw new AskeeError(
    'client/foreign-socket',
    `${path} ${entry.isSymbolicLink() ? 'is a link, which may lead elsewhere at any time' : 'belongs to another user'}: nothing was sent. Name the socket of your own agent with --data or --control.`,
    { path },
  )
}

function suggestRemedy(dataDirectory: string): string {
  if (existsSync(join(dataDirectory, REPAIR_NEEDED_FILE)))
    return 'It cannot start, because its data is damaged. Repair it with: askee data repair'
  const host = findOtherLockHost(dataDirectory)
  return host === undefined
    ? 'Is it running? Start it with: askee agent'
    : `It was started on the computer ${host}: work there, or add --host ${host}. If it has ended, start it with: askee agent`
}

function unreachable(path: string, dataDirectory: string, cause: unknown): AskeeError {
  const isDenied = ['EACCES', 'EPERM'].includes(String((cause as NodeJS.ErrnoException).code))
  const text = isDenied
    ? `${path}: this user has no permission for it. Only the user who runs the agent may talk to it.`
    : `no agent answers at ${path}. ${suggestRemedy(dataDirectory)}`
  return new AskeeError('client/unreachable', text, {}, { cause })
}

async function* readChunks(response: IncomingMessage, endpoint: Endpoint): AsyncGenerator<Uint8Array> {
  try {
    yield* response as AsyncIterable<Uint8Array>
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'ECONNRESET') throw cause
    throw endpoint.cut(cause)
  }
}

async function readAll(chunks: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  const parts: Uint8Array[] = []
  let length = 0
  for await (const part of chunks) {
    length += part.byteLength
    if (length > MAX_RESPONSE_BYTES)
      throw new AskeeError('client/too-large', "the agent's answer is too large")
    parts.push(part)
  }
  return Buffer.concat(parts)
}
