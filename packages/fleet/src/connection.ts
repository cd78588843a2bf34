import { request as httpRequest, type IncomingMessage } from 'node:http'
import { connect, createSecureContext, type TLSSocket } from 'node:tls'
import { AskeeError, errorText, type Milliseconds, type NodeId, parse, utf8 } from '@askee/core'
import { type Identity, nodeIdFromPublicKey } from '@askee/keys'
import { connectTcpWithFallback, proxyFromEnvironment } from '@askee/network'
import { z } from 'zod'
import { MAX_POLICY_BYTES } from './documents.ts'

const TIMEOUT: Milliseconds = 20_000
const MAX_RESPONSE_BYTES = 2 * MAX_POLICY_BYTES

const problemSchema = z.object({ code: z.string().max(64), detail: z.string().max(2000) })

export interface FleetServerConnection {
  readonly at: string
  /** The node ID of the key that the server must present in the TLS handshake. */
  readonly service: NodeId
  readonly identity: Identity
  /** This machine's client certificate, or null before it has one. */
  readonly certificate: string | null
}

/**
 * Sends one request to a fleet's server and parses the response.
 * @param stopping aborts the request
 * @throws AskeeError `fleet/unreachable`, `fleet/impostor`, or the server's error code
 */
export async function callFleetServer<S extends z.ZodType>(
  to: FleetServerConnection,
  path: string,
  body: unknown,
  schema: S,
  stopping?: AbortSignal,
): Promise<z.output<S>> {
  const timeout = AbortSignal.timeout(TIMEOUT)
  const signal = AbortSignal.any(stopping === undefined ? [timeout] : [timeout, stopping])
  const { status, text } = await exchange(to, path, JSON.stringify(body), signal).catch((cause: unknown) => {
    if (cause instanceof AskeeError) throw cause
    const why = signal.aborted ? 'no answer in time' : errorText(cause)
    const message = `The fleet's service at ${to.at} does not answer: ${why}.`
    throw new AskeeError('fleet/unreachable', message, {}, { cause })
  })
  const response: unknown = JSON.parse(text)
  if (status === 200) return parse(response, schema)
  const { code, detail } = parse(response, problemSchema)
  throw new AskeeError(code, detail)
}

async function exchange(to: FleetServerConnection, path: string, body: string, signal: AbortSignal) {
  const socket = await open(to, signal)
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const headers = { host: to.at, 'content-type': 'application/json', 'content-length': utf8(body).length }
      httpRequest({ createConnection: () => socket, method: 'POST', path, headers, signal })
        .once('response', resolve)
        .on('error', reject)
        .end(body)
    })
    const parts: Uint8Array[] = []
    let size = 0
    for await (const part of response as AsyncIterable<Uint8Array>) {
      size += part.byteLength
      if (size > MAX_RESPONSE_BYTES) throw new Error(`an answer of more than ${MAX_RESPONSE_BYTES} bytes`)
      parts.push(part)
    }
    return { status: response.statusCode ?? 0, text: Buffer.concat(parts).toString('utf8') }
  } finally {
    socket.destroy()
  }
}

/**
 * Connects to the fleet's server over TLS. Before anything is sent, the server's key is checked against the expected node ID.
 * No host name or certificate authority is checked.
 */
async function open(to: FleetServerConnection, signal: AbortSignal): Promise<TLSSocket> {
  const { at, service, identity, certificate } = to
  const credentials = certificate === null ? {} : { key: await privateKeyPem(identity), cert: certificate }
  // Before connecting, because invalid credentials throw and would leave the connection open.
  const secureContext = createSecureContext({ minVersion: 'TLSv1.3', ...credentials })
  signal.throwIfAborted()
  const end = at.lastIndexOf(':')
  const transport = await connectTcpWithFallback({
    host: at.slice(0, end).replace(/^\[|\]$/g, ''),
    port: Number(at.slice(end + 1)),
    allowPrivate: true,
    proxy: proxyFromEnvironment(),
    signal,
  })
  const socket = connect({ socket: transport, secureContext, rejectUnauthorized: false })
  signal.addEventListener('abort', () => socket.destroy(new Error('no answer in time')), { once: true })
  await new Promise<void>((resolve, reject) => {
    socket.once('secureConnect', resolve).on('error', reject)
  })
  const key = socket.getPeerX509Certificate()?.publicKey
  const presented = key?.asymmetricKeyType === 'ed25519' ? key.export({ format: 'jwk' }).x : undefined
  if (presented !== undefined && nodeIdFromPublicKey(Buffer.from(presented, 'base64url')) === service)
    return socket
  socket.destroy()
  throw new AskeeError(
    'fleet/impostor',
    `The server at ${at} is not the fleet that this computer joined: it presents a different key. Nothing was sent.`,
  )
}

async function privateKeyPem(identity: Identity): Promise<string> {
  // Imported lazily, because only fleet members need it.
  const { identityToPem } = await import('@askee/keys/authority')
  return identityToPem(identity)
}
