import { lstat } from 'node:fs/promises'
import { type ClientRequest, type IncomingMessage, type RequestOptions, request } from 'node:http'
import { dirname } from 'node:path'
import type { Duplex } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { AskeeError, errorCode } from '@askee/core'
import { type AgentProcess, explainAbsence, explainMove, findAgentProcess } from './agent-process.ts'
import { type HttpCall, type Transport, toAskeeError } from './transport.ts'
import { createWatchdog, type NoticeListener, type Watchdog } from './watchdog.ts'

/** The largest response that is read into memory. */
const MAX_RESPONSE_BYTES = 512 * 1024 * 1024

/** How a transport reaches its agent, and how it reports failures. */
interface Endpoint {
  connect(): Promise<RequestOptions>
  findProcess(): AgentProcess | undefined
  /** The error for a request that got no response. */
  unreachable(cause: unknown): AskeeError
  /** The error for an incomplete response. */
  cut(cause: unknown): AskeeError
}

/** Creates a transport over the agent's Unix socket. Requests throw `client/foreign-socket` if another user owns it. */
export function createSocketTransport(
  socket: string,
  dataDirectory: string,
  onNotice?: NoticeListener,
): Transport {
  let isChecked = onNotice === undefined
  const endpoint: Endpoint = {
    async connect() {
      await assertOwnSocket(socket, dataDirectory)
      const move = isChecked ? undefined : explainMove(dataDirectory)
      isChecked = true
      if (move !== undefined) onNotice?.(move)
      return { socketPath: socket }
    },
    findProcess: () => findAgentProcess(dataDirectory),
    unreachable: (cause) => unreachable(socket, dataDirectory, cause),
    cut: (cause) => new AskeeError('client/cut', 'the agent stopped before it answered', {}, { cause }),
  }
  return createTransport(endpoint, onNotice)
}

/** Creates a transport that sends each request on a new connection from `connect`. */
export function createRemoteTransport(
  host: string,
  connect: () => Promise<Duplex>,
  onNotice?: NoticeListener,
): Transport {
  const text = `the connection to the agent on ${host} was lost`
  const endpoint: Endpoint = {
    connect: () => connect().then((stream) => ({ createConnection: () => stream })),
    findProcess: () => undefined,
    unreachable: (cause) => new AskeeError('client/unreachable', text, { host }, { cause }),
    cut: (cause) => new AskeeError('client/cut', text, { host }, { cause }),
  }
  return createTransport(endpoint, onNotice)
}

function createTransport(endpoint: Endpoint, onNotice: NoticeListener | undefined): Transport {
  const { findProcess } = endpoint
  const watch = createWatchdog({ probe: (onEnd) => probe(endpoint, onEnd), findProcess, onNotice })
  return async (call) => {
    const response = await exchange(endpoint, call, watch)
    const parts = (): AsyncGenerator<Uint8Array> => readChunks(response, endpoint, watch)
    const status = response.statusCode ?? 500
    if (status >= 400) throw toAskeeError(await readAll(parts()), status)
    return { bytes: () => readAll(parts()), parts }
  }
}

async function exchange(endpoint: Endpoint, call: HttpCall, watch: Watchdog): Promise<IncomingMessage> {
  const { method, path, body, contentType = 'application/json', signal } = call
  const connection = await endpoint.connect()
  const content = body && {
    'content-type': contentType,
    'content-length': 'pieces' in body ? body.length : body.byteLength,
  }
  let outgoing: ClientRequest | undefined
  const response = new Promise<IncomingMessage>((resolve, reject) => {
    const headers = { host: 'askee', ...content }
    outgoing = request({ ...connection, method, path, headers, signal }, resolve)
    outgoing.on('error', (cause) => reject(signal?.aborted ? signal.reason : endpoint.unreachable(cause)))
    if (body === undefined) outgoing.end()
    // The Node of old Electron versions accepts only a Buffer.
    else if (!('pieces' in body)) outgoing.end(Buffer.from(body))
    // The agent reports a truncated body itself. This reports errors of the source, such as an unreadable file.
    else pipeline(body.pieces, outgoing).catch(reject)
  })
  return watch(response).catch((error: unknown) => {
    outgoing?.destroy()
    if (method === 'GET' || errorCode(error) !== 'client/no-answer') throw error
    const text = `${(error as Error).message}\nIf it continues, it may still carry out this request.`
    throw new AskeeError('client/no-answer', text)
  })
}

/** Requests a path that no version has. That costs the agent nothing, and its refusal shows that it is alive. */
function probe(endpoint: Endpoint, onEnd: (isAnswered: boolean) => void): () => void {
  const sending = endpoint.connect().then((connection) => {
    const outgoing = request({ ...connection, path: '/alive', headers: { host: 'askee' } }, (response) => {
      response.on('error', () => undefined).resume()
      onEnd(true)
    })
    outgoing.on('error', () => onEnd(false)).end()
    return outgoing
  })
  sending.catch(() => onEnd(false))
  return () => void sending.then((outgoing) => outgoing.destroy()).catch(() => undefined)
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

function unreachable(path: string, dataDirectory: string, cause: unknown): AskeeError {
  const isDenied = ['EACCES', 'EPERM'].includes(String((cause as NodeJS.ErrnoException).code))
  const text = isDenied
    ? `${path}: this user has no permission for it. Only the user who runs the agent may talk to it.`
    : `no agent answers at ${path}. ${explainAbsence(dataDirectory)}`
  return new AskeeError('client/unreachable', text, {}, { cause })
}

async function* readChunks(
  response: IncomingMessage,
  endpoint: Endpoint,
  watch: Watchdog,
): AsyncGenerator<Uint8Array> {
  const chunks = (response as AsyncIterable<Uint8Array>)[Symbol.asyncIterator]()
  try {
    for (let next = await watch(chunks.next()); !next.done; next = await watch(chunks.next()))
      yield next.value
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'ECONNRESET') throw cause
    throw endpoint.cut(cause)
  } finally {
    // Not awaited: in the Node of old Electron versions, this never settles once the response was cut off.
    chunks.return?.().catch(() => undefined)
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
