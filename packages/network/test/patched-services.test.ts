import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { systemClock, systemRandom } from '@askee/core'
import { eventually } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { multiaddr } from '@multiformats/multiaddr'
import { MemoryDatastore } from 'datastore-core'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createLibp2pNode } from '../src/libp2p-node.ts'
import { getRoutingTable } from '../src/patches/dht-discovery.ts'
import { acknowledgeProgress } from '../src/patches/window-updates.ts'
import { startHostileNode } from './hostile.ts'

/** Connects a libp2p node with Askee's patches to one without. */
async function connectToPlainNode() {
  const node = await createLibp2pNode(
    {
      identity: createIdentity(systemRandom),
      clock: systemClock,
      datastore: new MemoryDatastore(),
      gater: {},
      topics: new Map(),
      onMulticast() {},
    },
    { network: 'local', listen: [], mdns: 'off', autonat: 'on', topics: new Map() },
  )
  const plain = await startHostileNode()
  onTestFinished(async () => void (await Promise.all([node.stop(), plain.stop()])))
  const ping = vi.spyOn(node.services.ping, 'ping')
  const walk = vi.spyOn(internal(node, 'components', 'randomWalk'), 'walk')
  await node.start()
  const connection = await node.dial(plain.getMultiaddrs())
  return { node, plain, connection, ping, walk }
}

function internal(object: unknown, ...path: string[]) {
  return path.reduce((at, name) => Reflect.get(at, name), Object(object))
}

/** Opens a stream to a handler that echoes. */
async function openEcho() {
  const { plain, connection } = await connectToPlainNode()
  await plain.handle('/echo', (stream) => stream.addEventListener('message', ({ data }) => stream.send(data)))
  const stream = await connection.newStream('/echo')
  let missing = 0
  stream.addEventListener('message', ({ data }) => (missing -= data.byteLength))
  const echo = (messages: number, bytes = 1) => {
    missing += messages * bytes
    for (let i = 0; i < messages; i++) stream.send(new Uint8Array(bytes))
    return eventually(() => missing === 0)
  }
  return { connection, stream, echo }
}

it('NET-7 the DHT adds a connected peer to its table without a ping', async () => {
  const { node, ping } = await connectToPlainNode()
  const table = getRoutingTable(node.services.dht)
  await eventually(() => table.closestPeers(new Uint8Array(32), { count: 1 }).length === 1)
  expect(ping).not.toHaveBeenCalled()
})

it('NET-8 a silent address is abandoned before the whole dial times out', async () => {
  const { node } = await connectToPlainNode()
  const silent = createServer((socket) => socket.on('error', () => {}).resume()).listen(0, '127.0.0.1')
  onTestFinished(() => void silent.close())
  await once(silent, 'listening')
  const address = multiaddr(`/ip4/127.0.0.1/tcp/${(silent.address() as AddressInfo).port}`)
  await expect(node.dial(address)).rejects.toThrow('timeout while connecting')
})

it('NET-1 AutoNAT starts no random walk', async () => {
  const { node, walk } = await connectToPlainNode()
  const autonat = internal(node.services, 'autonat')
  vi.spyOn(autonat, 'allAddressesAreVerified').mockReturnValue(false)
  await autonat.findRandomPeers({ signal: AbortSignal.abort() })
  expect(walk).not.toHaveBeenCalled()
})

it('NET-1 closing the connection of an AutoNAT probe leaves the existing connection open', async () => {
  const { node, connection } = await connectToPlainNode()
  const manager = internal(node.services, 'autonat', 'components', 'connectionManager')
  await (await manager.openConnection(connection.remoteAddr)).close()
  expect(connection.status).toBe('open')
})

it('NET-7 the messages of one tick share their writes to the socket', async () => {
  const { connection, echo } = await openEcho()
  const socket = internal(connection, 'maConn', 'socket')
  const writes = [vi.spyOn(socket, '_write'), vi.spyOn(socket, '_writev')]
  await echo(100)
  // Identify, gossip and acknowledgements share the socket.
  expect(writes.flatMap(({ mock }) => mock.calls).length).toBeLessThan(100)
})

it('NET-7 small messages get no window update of their own', async () => {
  const { stream, echo } = await openEcho()
  const frames = vi.spyOn(internal(acknowledgeProgress(stream)), 'sendFrame')
  await echo(100)
  expect(frames.mock.calls.filter(isWindowUpdate)).toEqual([])
})

it('NET-7 a receiver answers long before half of its window is used', async () => {
  const { stream, echo } = await openEcho()
  const frames = vi.spyOn(internal(acknowledgeProgress(stream)), 'sendFrame')
  await echo(1, 40_000)
  expect(frames.mock.calls.filter(isWindowUpdate)).toHaveLength(1)
})

function isWindowUpdate([header]: unknown[]): boolean {
  return internal(header, 'type') === 1
}
