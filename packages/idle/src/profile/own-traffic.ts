import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { Socket } from 'node:net'
import { networkInterfaces } from 'node:os'

/** Diagnostics channels on which Node publishes outgoing and incoming TCP sockets. */
const CHANNELS = ['net.client.socket', 'net.server.socket'] as const

/** The payload of a full packet. */
const SEGMENT_BYTES = 1400
/** The headers of a packet: Ethernet, IP and TCP with timestamps. */
const HEADER_BYTES = { IPv4: 66, IPv6: 86 }
/** The header, type and tag of a TLS record. */
const TLS_RECORD_BYTES = 22
/** The packets that open and close a connection. */
const HANDSHAKE_PACKETS = 7
/** Acknowledgements for each packet. Some travel with a response, and one covers two packets of a large transfer. */
const ACKS_PER_PACKET = 0.5

/**
 * Bytes that the TCP connections of this process carried to and from other machines. Packet headers are estimated, because Node does not
 * report packets. They make up most of an idle connection's traffic.
 */
export interface OwnTrafficCounter {
  bytes(): number
  close(): void
}

/** The open counters of this process. They share one listener on each socket, however many agents the process hosts. */
const counters = new Set<(socket: Socket, read: () => number) => void>()
let own: Set<string> | undefined

function onSocket(message: unknown): void {
  const { socket } = message as { readonly socket: Socket }
  const add = (): void => {
    own ??= ownAddresses()
    if (!isRemoteAddress(socket.remoteAddress, own)) return
    const read = meterSocket(socket)
    for (const count of counters) count(socket, read)
  }
  if (socket.remoteAddress === undefined) socket.once('connect', add)
  else add()
}

/** Counts the bytes of connections opened from now on. Socket counters are read on demand. */
export function createOwnTrafficCounter(): OwnTrafficCounter {
  const open = new Set<() => number>()
  let ended = 0
  const count = (socket: Socket, read: () => number): void => {
    open.add(read)
    socket.once('close', () => {
      open.delete(read)
      ended += read()
    })
  }
  if (counters.size === 0) for (const channel of CHANNELS) subscribe(channel, onSocket)
  counters.add(count)
  own = undefined
  return {
    bytes() {
      // Listing the interfaces is too slow to repeat for each connection of a crowd.
      own = undefined
      return [...open].reduce((sum, read) => sum + read(), ended)
    },
    close() {
      counters.delete(count)
      if (counters.size === 0) for (const channel of CHANNELS) unsubscribe(channel, onSocket)
    },
  }
}

/**
 * Counts a socket's reads and writes, each of which ends a packet. A `data` listener would consume the data of a paused socket.
 * @returns a function that estimates the socket's bytes on the line
 * @internal
 */
export function meterSocket(socket: Socket): () => number {
  let chunks = 0
  const countChunks = (stream: Socket): void => {
    for (const name of ['push', '_write', '_writev'] as const) {
      const method = stream[name] as (...args: unknown[]) => boolean
      stream[name] = (...args: unknown[]) => {
        chunks++
        return method.apply(stream, args)
      }
    }
  }
  countChunks(socket)
  // @askee/network emits this when it starts TLS on the socket.
  socket.once('wrapped', countChunks)
  const isIPv6 = socket.remoteFamily === 'IPv6' && !socket.remoteAddress?.startsWith('::ffff:')
  const header = HEADER_BYTES[isIPv6 ? 'IPv6' : 'IPv4']
  const record = 'encrypted' in socket ? TLS_RECORD_BYTES : 0
  return () => {
    const payload = socket.bytesRead + (socket.bytesWritten ?? 0)
    const packets = chunks + Math.floor(payload / SEGMENT_BYTES)
    return Math.round(
      payload + chunks * record + (packets * (1 + ACKS_PER_PACKET) + HANDSHAKE_PACKETS) * header,
    )
  }
}

/** Whether an address belongs to another machine. Traffic over a pipe or to our own addresses never reaches the network. */
export function isRemoteAddress(address: string | undefined, own = ownAddresses()): boolean {
  if (address === undefined) return false
  const plain = address.replace(/^::ffff:(?=\d+\.)/, '')
  if (plain === '::1' || plain.startsWith('127.')) return false
  return !own.has(plain)
}

function ownAddresses(): Set<string> {
  return new Set(Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address)))
}
