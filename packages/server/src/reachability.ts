import { lookup } from 'node:dns/promises'
import { once } from 'node:events'
import { type IncomingMessage, type OutgoingHttpHeaders, request } from 'node:http'
import { connect } from 'node:net'
import type { TLSSocket } from 'node:tls'
import { systemTimers } from '@askee/core'
import { WELL_KNOWN_PATH } from '@askee/discovery'
import { connectTls, explainDialFailure, isPrivateHost } from '@askee/network'

const TIMEOUT_MS = 10_000
const MAX_BODY_LENGTH = 65_536
const WEBSOCKET_HEADERS = {
  connection: 'upgrade',
  upgrade: 'websocket',
  'sec-websocket-version': '13',
  'sec-websocket-key': Buffer.alloc(16).toString('base64'),
}

export interface ServerCheck {
  readonly name: string
  /** With a warning, volunteers may still reach the server. */
  readonly state: 'ok' | 'warning' | 'failed'
  readonly text: string
}
type Outcome = Omit<ServerCheck, 'name'>

/**
 * Connects to every address of the domain as a volunteer would. A firewall in front of this machine may go unnoticed.
 * @param node the ID of the agent that must answer
 * @param ports the agent's plain TCP ports
 */
export async function checkReachability(
  domain: string,
  node: string,
  ports: readonly number[],
): Promise<ServerCheck[]> {
  const found = await lookup(domain, { all: true }).catch(({ code }: NodeJS.ErrnoException) =>
    code === 'ENOTFOUND'
      ? []
      : `${domain} could not be looked up (${code}). Check this computer's connection.`,
  )
  if (typeof found === 'string') return [{ name: 'DNS', state: 'failed', text: found }]
  const addresses = [...new Set(found.map(({ address }) => address))]
  const checks = addresses.flatMap((host) => [
    attempt(`website at ${host}`, 'failed', (signal) => checkWebsite(domain, host, node, signal)),
    attempt(`relay at ${host}`, 'failed', (signal) => checkWebSocket(domain, host, signal)),
    ...ports.map((port) =>
      attempt(`port ${port} at ${host}`, 'warning', (signal) => checkPort(host, port, signal)),
    ),
  ])
  return [{ name: 'DNS', ...checkAddresses(domain, addresses) }, ...(await Promise.all(checks))]
}

/** Returns the domain and its public IPv4 addresses as multiaddrs. Agents dial plain TCP only at an IP address. */
export async function resolveForwardedHosts(domain: string): Promise<string[]> {
  const found = await lookup(domain, { all: true, family: 4 }).catch(() => [])
  const hosts = found.filter(({ address }) => !isPrivateHost(address)).map(({ address }) => `/ip4/${address}`)
  return [`/dns4/${domain}`, ...hosts]
}

function checkAddresses(domain: string, addresses: readonly string[]): Outcome {
  if (!addresses.some((address) => address.includes('.')))
    return {
      state: 'failed',
      text: `${domain} has no IPv4 address. Add an A record with this computer's public address.`,
    }
  const text = `${domain} is ${addresses.join(', ')}`
  if (!addresses.every((address) => isPrivateHost(address))) return { state: 'ok', text }
  return {
    state: 'warning',
    text: `${text}, which is private. For volunteers it must resolve to a public address.`,
  }
}

async function checkWebsite(
  domain: string,
  host: string,
  node: string,
  signal: AbortSignal,
): Promise<Outcome> {
  const { response, expires } = await get(domain, host, WELL_KNOWN_PATH, {}, signal)
  let body = ''
  for await (const chunk of response) {
    body += chunk
    if (body.length > MAX_BODY_LENGTH) break
  }
  if (body.includes(`;pubkey=${node};`))
    return { state: 'ok', text: `its certificate is valid until ${expires}` }
  const text = `another server answers (HTTP ${response.statusCode}). Correct the DNS record, or make your proxy forward every path.`
  return { state: 'failed', text }
}

async function checkWebSocket(domain: string, host: string, signal: AbortSignal): Promise<Outcome> {
  const { statusCode } = (await get(domain, host, '/', WEBSOCKET_HEADERS, signal)).response
  if (statusCode === 101) return { state: 'ok', text: 'accepts WebSockets on port 443' }
  return {
    state: 'failed',
    text: `HTTP ${statusCode} instead of a WebSocket. A proxy must forward the Upgrade and Connection headers.`,
  }
}

async function checkPort(host: string, port: number, signal: AbortSignal): Promise<Outcome> {
  const socket = connect({ host, port, signal })
  await once(socket, 'connect')
  socket.destroy()
  return { state: 'ok', text: 'open' }
}

async function get(
  domain: string,
  host: string,
  path: string,
  headers: OutgoingHttpHeaders,
  signal: AbortSignal,
): Promise<{ response: IncomingMessage; expires: string }> {
  const socket = await connectTls({ host, port: 443, allowPrivate: true, proxy: undefined, signal }, domain)
  signal.addEventListener('abort', () => socket.destroy())
  socket.on('error', () => socket.destroy())
  const expires = new Date((socket as TLSSocket).getPeerCertificate().valid_to).toISOString().slice(0, 10)
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const sent = request(
      { createConnection: () => socket, path, headers: { ...headers, host: domain } },
      resolve,
    )
    sent.once('upgrade', resolve).on('error', reject).end()
  })
  return { response, expires }
}

/** Runs a check with a timeout. Its signal is always aborted at the end, which closes its connections. */
async function attempt(
  name: string,
  stateOnError: ServerCheck['state'],
  check: (signal: AbortSignal) => Promise<Outcome>,
): Promise<ServerCheck> {
  const end = new AbortController()
  const cancel = systemTimers.after(TIMEOUT_MS, () => end.abort())
  try {
    return { name, ...(await check(end.signal)) }
  } catch (error) {
    const { cause, error: reason } = explainDialFailure(error)
    const remedy =
      cause === 'certificate'
        ? 'It must be current, with its whole chain.'
        : 'Check the DNS record and the firewall.'
    return { name, state: stateOnError, text: `${reason}. ${remedy}` }
  } finally {
    cancel()
    end.abort()
  }
}
