import { createSocket, type RemoteInfo, type Socket } from 'node:dgram'
import { lookup } from 'node:dns/promises'
import { isIPv4 } from 'node:net'
import { createTokenBucket, errorText, stunServerSchema } from '@askee/core'
import { STUN_RATE_LIMIT } from '../defaults.ts'
import type { MeshParts } from '../parts.ts'
import { isPrivateHost } from '../special-addresses.ts'
import { StunSelector } from './stun-selector.ts'

/** STUN constants from RFC 8489. */
const BINDING_REQUEST = 0x0001
const BINDING_RESPONSE = 0x0101
const MAGIC_COOKIE = 0x2112a442
const XOR_MAPPED_ADDRESS = 0x0020
const HEADER_BYTES = 20
const MAX_REQUEST_BYTES = 1500
const PROBE_INTERVAL_MS = 400
const PROBE_TIMEOUT_MS = 3000

/** Builds the response to a STUN binding request, which holds the sender's address. Returns undefined for any other packet. */
export function stunBindingResponse(
  request: Buffer,
  { address, port }: Pick<RemoteInfo, 'address' | 'port'>,
) {
  const isRequest =
    request.byteLength >= HEADER_BYTES &&
    request.byteLength <= MAX_REQUEST_BYTES &&
    request.readUInt16BE(0) === BINDING_REQUEST &&
    request.readUInt16BE(2) === request.byteLength - HEADER_BYTES &&
    request.readUInt32BE(4) === MAGIC_COOKIE
  if (!isRequest) return undefined
  const host = isIPv4(address) ? Buffer.from(address.split('.').map(Number)) : ipv6Bytes(address)
  const answer = Buffer.alloc(HEADER_BYTES + 8 + host.byteLength)
  answer.writeUInt16BE(BINDING_RESPONSE, 0)
  answer.writeUInt16BE(answer.byteLength - HEADER_BYTES, 2)
  // Copy the cookie and transaction id, which also form the XOR mask of the address.
  request.copy(answer, 4, 4, HEADER_BYTES)
  answer.writeUInt16BE(XOR_MAPPED_ADDRESS, 20)
  answer.writeUInt16BE(4 + host.byteLength, 22)
  answer[25] = host.byteLength === 4 ? 1 : 2
  answer.writeUInt16BE(port ^ (MAGIC_COOKIE >>> 16), 26)
  for (const [i, byte] of host.entries()) answer[28 + i] = byte ^ (request[4 + i] as number)
  return answer
}

/**
 * Serves STUN on the UDP ports that match this node's TCP listen ports, so that peers behind NAT learn their public
 * address.
 * @param listening the TCP listen multiaddrs
 * @returns a function that stops the server
 */
export async function startStunServer(
  listening: readonly string[],
  { clock, logger }: MeshParts<'clock' | 'logger'>,
): Promise<() => Promise<void>> {
  const takeToken = createTokenBucket(clock, STUN_RATE_LIMIT)
  const sockets = await Promise.all(
    listening.flatMap((at) => {
      const [, family, host = '', port] = /^\/ip([46])\/([^/]+)\/tcp\/(\d+)(?:\/p2p\/|$)/.exec(at) ?? []
      return family === undefined ? [] : [open(family === '4' ? 'udp4' : 'udp6', host, Number(port))]
    }),
  )
  return async () => {
    await Promise.all(sockets.map((socket) => socket && new Promise<void>((done) => socket.close(done))))
  }

  function open(type: 'udp4' | 'udp6', address: string, port: number): Promise<Socket | undefined> {
    const socket = createSocket({ type, ipv6Only: type === 'udp6' })
    socket.on('message', (request, from) => {
      // Source port 0 means that the sender has no port for an answer (RFC 768), and `send` would throw.
      if (from.port === 0) return
      const answer = stunBindingResponse(request, from)
      // All senders share one bucket, because a datagram's source address can be spoofed.
      if (answer !== undefined && takeToken()) socket.send(answer, from.port, from.address, () => {})
    })
    return new Promise((resolve) => {
      socket.once('error', (error) => {
        logger.warn({ address, port, error: errorText(error) }, 'STUN requests are not answered here')
        socket.close()
        resolve(undefined)
      })
      socket.bind({ address, port, exclusive: true }, () => {
        socket.removeAllListeners('error').on('error', () => {})
        resolve(socket)
      })
    })
  }
}

/** Returns whether the STUN server at `ip:port` answers a binding request. */
export function probeStunServer(
  address: string,
  { timers, random }: MeshParts<'timers' | 'random'>,
): Promise<boolean> {
  const [host, port] = address.split(':')
  const request = Buffer.from(random.bytes(HEADER_BYTES))
  request.writeUInt32BE(BINDING_REQUEST << 16, 0)
  request.writeUInt32BE(MAGIC_COOKIE, 4)
  const { promise, resolve } = Promise.withResolvers<boolean>()
  const socket = createSocket('udp4').on('error', () => resolve(false))
  socket.on('message', (answer) => {
    const isOurs = answer.subarray(4, HEADER_BYTES).equals(request.subarray(4))
    if (isOurs) resolve(answer.readUInt16BE(0) === BINDING_RESPONSE)
  })
  const send = (): void => socket.send(request, Number(port), host, (error) => error && resolve(false))
  const cancels = [
    timers.every(PROBE_INTERVAL_MS, send),
    timers.after(PROBE_TIMEOUT_MS, () => resolve(false)),
  ]
  send()
  return promise.finally(() => {
    for (const cancel of cancels) cancel()
    socket.close()
  })
}

/** Creates a selector that contacts only public addresses, because invitations and relays name the candidates. */
export function createStunSelector(
  components: MeshParts<'clock' | 'timers' | 'random'>,
  candidates: () => readonly string[],
): Pick<StunSelector, 'select' | 'check'> {
  const resolve = async (server: string): Promise<string | undefined> => {
    const [host = '', port] = stunServerSchema.parse(server).split(':')
    const { address } = await lookup(host, { family: 4 })
    return isPrivateHost(address) ? undefined : `${address}:${port}`
  }
  return new StunSelector({
    ...components,
    candidates,
    resolve,
    probe: (address) => probeStunServer(address, components),
  })
}

function ipv6Bytes(address: string): Buffer {
  // The URL parser normalizes the address: one `::` for the longest run of zeros, and dotted parts in hexadecimal.
  const { hostname } = new URL(`http://[${address.replace(/%.*/, '')}]`)
  const [head = '', tail] = hostname.slice(1, -1).split('::')
  const groups = (text: string): number[] =>
    text === '' ? [] : text.split(':').map((group) => Number.parseInt(group, 16))
  const [first, last] = [groups(head), groups(tail ?? '')]
  const bytes = Buffer.alloc(16)
  for (const [i, group] of first.entries()) bytes.writeUInt16BE(group, 2 * i)
  for (const [i, group] of last.entries()) bytes.writeUInt16BE(group, 16 - 2 * (last.length - i))
  return bytes
}
