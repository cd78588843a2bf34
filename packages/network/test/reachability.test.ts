import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { type NodeId, type ProtocolLimits, silentLogger, systemClock, systemRandom, utf8 } from '@askee/core'
import { eventually } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { noise } from '@chainsafe/libp2p-noise'
import { circuitRelayServer } from '@libp2p/circuit-relay-v2'
import { identify } from '@libp2p/identify'
import { peerIdFromString } from '@libp2p/peer-id'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { multiaddr } from '@multiformats/multiaddr'
import { MemoryDatastore } from 'datastore-core'
import { createLibp2p } from 'libp2p'
import { afterEach, describe, expect, it } from 'vitest'
import { connectionGater, TrustedAddresses } from '../src/gater.ts'
import type { Libp2pMeshInit } from '../src/index.ts'
import { buildLibp2pOptions } from '../src/libp2p-node.ts'
import { PeerPenalties } from '../src/peer-penalties.ts'
import { createLoopbackNode, randomNodeId } from './nodes.ts'

const LIMITS: ProtocolLimits = {
  maxRequestBytes: 1000,
  maxResponseBytes: 1_000_000,
  ratePerSecond: 100,
  burst: 100,
  concurrency: 10,
}
const stops: (() => unknown)[] = []
afterEach(async () => {
  for (const stop of stops.splice(0).reverse()) await stop()
})

async function started(...args: Parameters<typeof createLoopbackNode>) {
  const node = createLoopbackNode(...args)
  await node.start()
  stops.push(() => node.stop())
  return node
}

async function hasMulticastRoute(): Promise<boolean> {
  await using socket = createSocket('udp4').bind(0)
  await once(socket, 'listening')
  try {
    socket.addMembership('224.0.0.251')
    return true
  } catch {
    return false
  }
}

describe('node reachability', () => {
  it('NET-1 derives the node id from the Ed25519 identity', async () => {
    const identity = createIdentity(systemRandom)
    const a = await started({}, { identity })
    const b = await started()
    expect(a.self).toBe(identity.id)
    expect(await b.dial((a.addresses()[0] as string).replace(/\/p2p\/.*/, ''))).toBe(identity.id)
    const wrong = (a.addresses()[0] as string).replace(identity.id, randomNodeId())
    await expect(b.dial(wrong)).rejects.toMatchObject({ code: 'mesh/unreachable' })
  })

  it('NET-1 finds nodes on the local network by multicast', async ({ skip }) => {
    skip(!(await hasMulticastRoute()), 'the kernel lacks a route for multicast')
    const mdnsPort = 20_000 + Math.floor(Math.random() * 20_000)
    const a = await started({ mdns: 'on', mdnsPort })
    const b = await started({ mdns: 'on', mdnsPort })
    await eventually(() => a.peers().includes(b.self))
    await eventually(() => b.peers().includes(a.self))
  })

  it('NET-1 a relay forwards more than libp2p’s default limit of 128 KiB', async () => {
    const relay = await started({ relayServer: 'on' })
    const relayAddress = relay.addresses()[0] as string
    const hidden = await started({
      relayClient: 'on',
      listen: [`${relayAddress}/p2p-circuit`],
    })
    await eventually(() => hidden.addresses().some((address) => address.includes('/p2p-circuit')))
    expect(hidden.addresses().every((address) => address.includes('/p2p-circuit'))).toBe(true)
    const client = await started({ relayClient: 'on' })
    const body = new Uint8Array(900_000).fill(3)
    hidden.handle('/askee/test/x/1', LIMITS, async ({ from }) => (from === client.self ? body : utf8('?')))
    expect(await client.dial(hidden.addresses()[0] as string)).toBe(hidden.self)
    expect(await client.request(hidden.self, '/askee/test/x/1', utf8('x'))).toEqual(body)
  })
})

describe('third-party relays', () => {
  it('NET-1 carries an invitation over a relay that limits data and time', async () => {
    const relay = await createLibp2p({
      addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
      transports: [tcp()],
      connectionEncrypters: [noise()],
      streamMuxers: [yamux()],
      connectionManager: { allow: ['/ip4/127.0.0.1'] },
      services: { identify: identify(), relay: circuitRelayServer() },
    })
    stops.push(() => relay.stop())
    const hidden = await started({ relayClient: 'on', listen: [`${relay.getMultiaddrs()[0]}/p2p-circuit`] })
    await eventually(() => hidden.addresses().length > 0)
    const client = await started({ relayClient: 'on' })
    hidden.handle('/askee/discovery/invitation/1', LIMITS, async ({ body }) => body)
    await client.dial(hidden.addresses()[0] as string)
    expect(await client.request(hidden.self, '/askee/discovery/invitation/1', utf8('small'))).toEqual(
      utf8('small'),
    )
  })
})

describe('enabled libp2p services', () => {
  const services = async (init: Partial<Libp2pMeshInit>) => {
    const options = await buildLibp2pOptions(
      {
        identity: createIdentity(systemRandom),
        clock: systemClock,
        datastore: new MemoryDatastore(),
        gater: {},
        topics: new Map(),
        onMulticast: () => {},
      },
      { network: 'public', topics: new Map(), ...init },
    )
    return { options, names: Object.keys(options.services ?? {}) }
  }

  it('NET-1 enables NAT traversal and peer discovery in a public network, but not the relay server', async () => {
    const { options, names } = await services({})
    expect(names).toEqual(expect.arrayContaining(['upnp', 'autonat', 'dht', 'pubsub', 'identify', 'ping']))
    expect(names).not.toContain('relay')
    expect(options.transports).toHaveLength(3)
    expect(options.peerDiscovery).toHaveLength(1)
  })

  it('NET-1 disables UPnP and AutoNAT in a local network, which can still dial through a relay', async () => {
    const { options, names } = await services({ network: 'local' })
    expect(names).not.toContain('upnp')
    expect(names).not.toContain('autonat')
    expect(options.transports).toHaveLength(3)
  })

  it('NET-1 lets options override the default of each service', async () => {
    const off = await services({ upnp: 'off', autonat: 'off', mdns: 'off', relayClient: 'off' })
    expect(off.names).not.toContain('upnp')
    expect(off.names).not.toContain('autonat')
    expect(off.options.peerDiscovery).toEqual([])
    const on = await services({ network: 'local', upnp: 'on', autonat: 'on', relayServer: 'on' })
    expect(on.names).toEqual(expect.arrayContaining(['upnp', 'autonat', 'relay']))
  })
})

describe('the connection gater', () => {
  const address = (text: string) => multiaddr(text)
  const peer = peerIdFromString(randomNodeId())

  it('NET-5 on the public network, denies private addresses that were neither configured nor found by mDNS', () => {
    const trusted = new TrustedAddresses()
    const gater = connectionGater('public', new PeerPenalties(systemClock, silentLogger), trusted)
    const denied = (text: string) => gater.denyDialMultiaddr?.(address(text))
    for (const range of ['10.0.0.1', '192.168.1.1', '172.16.0.1', '127.0.0.1', '169.254.1.1', '100.64.0.1']) {
      expect([range, denied(`/ip4/${range}/tcp/80`)]).toEqual([range, true])
    }
    expect(denied('/ip6/fd00::1/tcp/80')).toBe(true)
    expect(denied('/ip6/::1/tcp/80')).toBe(true)
    expect(denied('/ip4/9.9.9.9/tcp/80')).toBe(false)
    expect(gater.filterMultiaddrForPeer?.(peer, address('/ip4/10.0.0.1/tcp/80'))).toBe(false)
    expect(gater.filterMultiaddrForPeer?.(peer, address('/ip4/9.9.9.9/tcp/80'))).toBe(true)
    trusted.addAddress(address(`/ip4/10.0.0.7/tcp/80/p2p/${peer}`))
    expect(denied('/ip4/10.0.0.7/tcp/80')).toBe(false)
    expect(denied('/ip4/10.0.0.7/tcp/81')).toBe(true)
    trusted.addPeer(peer)
    expect(denied(`/ip4/192.168.1.1/tcp/80/p2p/${peer}`)).toBe(false)
    expect(gater.filterMultiaddrForPeer?.(peer, address('/ip4/10.0.0.1/tcp/80'))).toBe(true)
  })

  it('NET-5 on the public network, denies DNS names that were not configured and IPv6 addresses that embed an IPv4 address', () => {
    const trusted = new TrustedAddresses()
    const gater = connectionGater('public', new PeerPenalties(systemClock, silentLogger), trusted)
    const denied = (text: string) => gater.denyDialMultiaddr?.(address(text))
    const forbidden = [
      '/dns4/router.evil.example/tcp/80',
      '/dns4/fritz.box/tcp/80',
      '/dns4/localhost./tcp/22',
      '/dns6/fritz.box/tcp/80',
      '/dns/fritz.box/tcp/80',
      '/dnsaddr/evil.example',
      '/ip6/64:ff9b::c0a8:101/tcp/80',
      '/ip6/64:ff9b:1::c0a8:101/tcp/80',
      '/ip6/::ffff:192.168.1.1/tcp/80',
      '/ip6/::ffff:9.9.9.9/tcp/80',
      '/ip6/::ffff:0:c0a8:101/tcp/80',
      '/ip6/::c0a8:101/tcp/80',
      '/ip6/::/tcp/22',
      '/ip6/2002:c0a8:101::1/tcp/80',
      '/ip6/2001:0:c0a8:101::1/tcp/80',
      '/ip6/fe80::1/tcp/80',
      '/ip6zone/eth0/ip6/fe80::1/tcp/80',
      '/ip6/ff02::1/tcp/80',
      '/ip4/0.0.0.0/tcp/22',
      '/ip4/224.0.0.1/tcp/80',
      '/ip4/255.255.255.255/tcp/80',
      `/ip4/192.168.1.1/tcp/80/p2p/${peer}/p2p-circuit`,
      `/dns4/fritz.box/tcp/80/p2p/${peer}/p2p-circuit/p2p/${peer}`,
    ]
    expect(forbidden.filter((text) => !denied(text))).toEqual([])
    const open = ['/ip6/2a02:8109::1/tcp/80', '/ip6/2606:4700::1111/tcp/80', '/ip4/192.0.1.1/tcp/80']
    expect(open.filter(denied)).toEqual([])
    expect(gater.filterMultiaddrForPeer?.(peer, address('/dns4/fritz.box/tcp/80'))).toBe(false)
    trusted.addAddress(address(`/dns4/node.example/tcp/4001/p2p/${peer}`))
    const relay = `/dns4/node.example/tcp/4001/p2p/${peer}`
    expect(denied(relay)).toBe(false)
    expect(denied(`${relay}/p2p-circuit/p2p/${randomNodeId()}`)).toBe(false)
    expect(denied(`${relay}/p2p-circuit/ip4/10.0.0.1/tcp/80`)).toBe(true)
    expect(denied(relay.replace('4001', '4002'))).toBe(true)
  })

  it('NET-5 allows private addresses on a local network', () => {
    const gater = connectionGater(
      'local',
      new PeerPenalties(systemClock, silentLogger),
      new TrustedAddresses(),
    )
    expect(gater.denyDialMultiaddr?.(address('/ip4/10.0.0.1/tcp/80'))).toBe(false)
  })

  it('NET-5 denies a blocked peer for dials, inbound connections and relaying', () => {
    const offences = new PeerPenalties(systemClock, silentLogger)
    const gater = connectionGater('local', offences, new TrustedAddresses())
    expect(gater.denyDialPeer?.(peer)).toBe(false)
    offences.penalize(peer.toString() as NodeId, 1000, 'test')
    expect(gater.denyDialPeer?.(peer)).toBe(true)
    expect(gater.denyInboundEncryptedConnection?.(peer, undefined as never)).toBe(true)
    expect(gater.denyInboundRelayedConnection?.(peer, peer)).toBe(true)
    expect(gater.denyInboundRelayReservation?.(peer)).toBe(true)
  })
})
