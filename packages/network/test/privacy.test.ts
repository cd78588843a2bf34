import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { concat } from '@askee/core'
import { noise } from '@chainsafe/libp2p-noise'
import { RELAY_V2_HOP_CODEC } from '@libp2p/circuit-relay-v2'
import { identify, identifyPush } from '@libp2p/identify'
import type { Connection } from '@libp2p/interface'
import { webSockets } from '@libp2p/websockets'
import { yamux } from '@libp2p/yamux'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import { expect, it, onTestFinished } from 'vitest'
import { DHT_PROTOCOL } from '../src/defaults.ts'
import { requestReservation } from '../src/reach/reservation-request.ts'
import { addressOf, startNode } from './started-nodes.ts'

const ANNOUNCED = '/dns4/relay.example/tcp/4001'
const DHT_TYPES = { GET_VALUE: 1, FIND_NODE: 4 }

/** Starts a reverse proxy whose clients appear to come from `client`, and returns the address that leads through it. */
async function startReverseProxy(address: string, client: string): Promise<string> {
  const server = createServer((inner) => {
    const outer = connect(Number(address.split('/')[4]), '127.0.0.1')
    for (const socket of [inner, outer]) socket.on('error', () => {})
    inner.once('data', (head) => {
      outer.write(`${head}`.replace('\r\n', `\r\nX-Forwarded-For: ${client}\r\n`))
      inner.pipe(outer).pipe(inner)
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return address.replace(/\/tcp\/\d+/, `/tcp/${(server.address() as AddressInfo).port}`)
}

/** Connects a plain libp2p peer to a node, and returns the addresses in each message that it receives. */
async function observeFrom(client: string): Promise<{ connection: Connection; messages: string[] }> {
  const node = await startNode({
    ...{ network: 'public', upnp: 'off', autonat: 'off', relayServer: 'on', dht: 'server' },
    ...{ listen: ['/ip4/127.0.0.1/tcp/0/ws'], announce: [ANNOUNCED] },
  })
  const peer = await createLibp2p({
    transports: [webSockets()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    services: { identify: identify(), push: identifyPush() },
  })
  onTestFinished(() => peer.stop())
  const messages: string[] = []
  peer.addEventListener('peer:identify', ({ detail }) =>
    messages.push(`${detail.listenAddrs} ${detail.signedPeerRecord?.addresses}`),
  )
  const connection = await peer.dial(multiaddr(await startReverseProxy(addressOf(node), client)))
  await expect.poll(() => messages.length).toBeGreaterThan(0)
  // A new listener makes the node push its addresses.
  node.setRelays([
    addressOf(await startNode({ relayServer: 'on', announce: ['/dns4/other.example/tcp/443/tls/ws'] })),
  ])
  await expect.poll(() => messages.at(-1)).toContain('other.example')
  messages.push(`${(await requestReservation(await connection.newStream(RELAY_V2_HOP_CODEC)))?.addresses}`)
  return { connection, messages }
}

it('NET-9 a peer on the local network receives private addresses', async () => {
  for (const message of (await observeFrom('127.0.0.1')).messages) expect(message).toContain('127.0.0.1')
})

it('NET-9 a peer on the internet receives no private address by identify, push, reservation or DHT', async () => {
  const { connection, messages } = await observeFrom('203.0.113.5')
  for (const message of messages) {
    expect(message).toContain(ANNOUNCED)
    expect(message).not.toContain('127.0.0.1')
  }
  const key = connection.remotePeer.toMultihash().bytes
  for (const [name, type] of Object.entries(DHT_TYPES)) {
    const stream = await connection.newStream(DHT_PROTOCOL)
    stream.send(concat(Uint8Array.of(key.byteLength + 4, 0x08, type, 0x12, key.byteLength), key))
    const response = Buffer.from((await once(stream, 'message'))[0].data.subarray())
    expect(response.includes('other.example'), name).toBe(true)
    expect(response.includes(Buffer.from(multiaddr('/ip4/127.0.0.1').bytes)), name).toBe(false)
  }
})
