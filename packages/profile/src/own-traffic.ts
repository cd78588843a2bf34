import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { Socket } from 'node:net'
import { networkInterfaces } from 'node:os'

/** Diagnostics channels on which Node publishes outgoing and incoming TCP sockets. */
const CHANNELS = ['net.client.socket', 'net.server.socket'] as const

/** Bytes that the TCP connections of this process carried to and from other machines. */
export interface OwnTrafficCounter {
  bytes(): number
  close(): void
}

/** The open counters of this process. They share one listener on each socket, however many agents the process hosts. */
const counters = new Set<(socket: Socket) => void>()
let own: Set<string> | undefined

function onSocket(message: unknown): void {
  const { socket } = message as { readonly socket: Socket }
  const add = (): void => {
    own ??= ownAddresses()
    if (isRemoteAddress(socket.remoteAddress, own)) for (const count of counters) count(socket)
  }
  if (socket.remoteAddress === undefined) socket.once('connect', add)
  else add()
}

/** Counts the bytes of connections opened from now on. Socket counters are read on demand, so there is no cost per byte. */
export function createOwnTrafficCounter(): OwnTrafficCounter {
  const open = new Set<Socket>()
  let ended = 0
  const count = (socket: Socket): void => {
    open.add(socket)
    socket.once('close', () => {
      open.delete(socket)
      ended += bytesOf(socket)
    })
  }
  if (counters.size === 0) for (const channel of CHANNELS) subscribe(channel, onSocket)
  counters.add(count)
  own = undefined
  return {
    bytes() {
      // Listing the interfaces is too slow to repeat for each connection of a crowd.
      own = undefined
      return [...open].reduce((sum, socket) => sum + bytesOf(socket), ended)
    },
    close() {
      counters.delete(count)
      if (counters.size === 0) for (const channel of CHANNELS) unsubscribe(channel, onSocket)
    },
  }
}

function bytesOf({ bytesRead, bytesWritten }: Socket): number {
  return bytesRead + bytesWritten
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
