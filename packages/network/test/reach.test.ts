import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { silentLogger, systemClock, systemRandom, utf8 } from '@askee/core'
import { eventually } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { multiaddr } from '@multiformats/multiaddr'
import { MemoryDatastore } from 'datastore-core'
import * as fc from 'fast-check'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createLibp2pNode } from '../src/libp2p-node.ts'
import {
  createDialComparator,
  getNetworkPrefix,
  getRelayPeerId,
  getStunServers,
  type RelaySelector,
} from '../src/reach/addresses.ts'
import { removePrivateCandidates, sanitizeIceCandidate } from '../src/reach/candidates.ts'
import { createRelayRefresher } from '../src/reach/relay-reservations.ts'
import { startStunServer, stunBindingResponse } from '../src/reach/stun.ts'
import { createLoopbackNode, randomNodeId } from './nodes.ts'

const stops: (() => unknown)[] = []
afterEach(async () => {
  for (const stop of stops.splice(0).reverse()) await stop()
})

const candidate = (host: string, more = '') => `candidate:1 1 UDP 2122 ${host} 50000 typ host${more}`

describe('ICE candidates', () => {
  it('NET-1 accepts only ICE candidates with a public IP address', () => {
    for (const host of ['8.8.8.8', '2a10:b0::1'])
      expect(sanitizeIceCandidate(candidate(host))).toBe(candidate(host))
    const home = [
      '192.168.1.2',
      '10.0.0.1',
      '127.0.0.1',
      '169.254.169.254',
      '100.64.0.1',
      'fd00::1',
      'fe80::1',
    ]
    const hidden = [
      '::1',
      '::ffff:192.168.1.2',
      '64:ff9b::c0a8:102',
      '0.0.0.0',
      'x.local',
      'router',
      '',
      '0x7f.1',
    ]
    for (const host of [...home, ...hidden])
      expect(sanitizeIceCandidate(candidate(host)), host).toBeUndefined()
  })

  it('NET-1 strips the private address behind the NAT (raddr) from an ICE candidate', () => {
    const seen = sanitizeIceCandidate(candidate('8.8.8.8', ' raddr 192.168.1.2 rport 40000'))
    expect(seen).toBe(candidate('8.8.8.8'))
  })

  it('NET-1 removes private candidates from a session description, whatever whitespace it uses', async () => {
    const spaces = fc.constantFrom(' ', '  ', '\t')
    const ends = fc.constantFrom('\n', '\r\n', '\r')
    const hosts = fc.constantFrom('192.168.1.2', 'fd00::1', 'printer.local')
    await fc.assert(
      fc.property(spaces, ends, hosts, fc.string(), (space, end, host, other) => {
        const line = `a=${candidate(host)}`.replaceAll(' ', space)
        expect(
          removePrivateCandidates(`v=0${end}c=IN IP4 ${host}${end}${line}${end}s=${other}`),
        ).not.toContain(host)
      }),
      { seed: 1 },
    )
  })
})

describe('STUN', () => {
  const request = Buffer.from(`00010000${'2112a442'}${'0102030405060708090a0b0c'}`, 'hex')

  it('NET-1 responds to a STUN request with the sender’s address (RFC 5769, 2.2 and 2.3)', () => {
    const id = Buffer.from('000100002112a442b7e7a701bc34d686fa87dfae', 'hex')
    const ip4 = stunBindingResponse(id, { address: '192.0.2.1', port: 32853 })
    expect(ip4?.toString('hex')).toBe(`0101000c${id.toString('hex', 4)}002000080001a147e112a643`)
    const ip6 = stunBindingResponse(id, { address: '2001:db8:1234:5678:11:2233:4455:6677', port: 32853 })
    expect(ip6?.toString('hex', 20)).toBe('002000140002a1470113a9faa5d3f179bc25f4b5bed2b9d9')
  })

  it('NET-1 ignores packets that are not STUN binding requests', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 40 }), (bytes) => {
        const from = { address: '8.8.8.8', port: 1 }
        if (!Buffer.from(bytes).subarray(0, 8).equals(request.subarray(0, 8)))
          expect(stunBindingResponse(Buffer.from(bytes), from)).toBeUndefined()
      }),
      { seed: 1 },
    )
    expect(stunBindingResponse(request.subarray(0, 19), { address: '8.8.8.8', port: 1 })).toBeUndefined()
  })

  it('NET-1 a relay serves STUN on the UDP port that matches its TCP port', async () => {
    const relay = createLoopbackNode({ relayServer: 'on' })
    await relay.start()
    stops.push(() => relay.stop())
    const port = Number((relay.addresses()[0] as string).split('/')[4])
    const client = createSocket('udp4')
    stops.push(() => client.close())
    client.send(request, port, '127.0.0.1')
    const [answer] = (await once(client, 'message')) as [Buffer]
    expect(answer.subarray(4, 20)).toEqual(request.subarray(4))
    expect(answer.readUInt16BE(26) ^ 0x2112).toBe(client.address().port)
  })

  it('NET-1 logs a warning and continues when the STUN port is taken', async () => {
    const taken = createSocket('udp4')
    stops.push(() => taken.close())
    await new Promise<void>((done) => taken.bind(0, '127.0.0.1', done))
    const at = `/ip4/127.0.0.1/tcp/${taken.address().port}`
    const warn = vi.fn()
    stops.push(await startStunServer([at], { clock: systemClock, logger: { ...silentLogger, warn } }))
    expect(warn).toHaveBeenCalledExactlyOnceWith(
      expect.objectContaining({ port: taken.address().port, error: expect.stringContaining('EADDRINUSE') }),
      expect.any(String),
    )
  })
})

describe('addresses of a peer', () => {
  it('NET-1 RTE-3 dials direct addresses first, then relays, then WebRTC, and excluded relays last', () => {
    const [one, other, bad] = [randomNodeId(), randomNodeId(), randomNodeId()]
    const relay = `/ip4/8.8.8.8/tcp/4001/p2p/${one}/p2p-circuit`
    const order = [
      '/ip4/9.9.9.9/tcp/1',
      '/ip4/192.168.1.2/tcp/1',
      '/ip4/127.0.0.1/tcp/1',
      relay,
      `/ip4/9.9.9.9/tcp/4001/p2p/${other}/p2p-circuit`,
      `/ip6/2a10:b0::1/tcp/4001/p2p/${one}/p2p-circuit`,
      `${relay}/webrtc`,
      `/ip4/9.9.9.9/tcp/4001/p2p/${bad}/p2p-circuit`,
    ]
    const choose: RelaySelector = (known) =>
      [one, other].filter((id) => known.some(({ node }) => node === id))
    const shuffled = [3, 1, 7, 0, 4, 6, 2, 5].map((i) => ({
      multiaddr: multiaddr(order[i] as string),
      isCertified: false,
    }))
    expect(shuffled.sort(createDialComparator(choose)).map(({ multiaddr }) => multiaddr.toString())).toEqual(
      order,
    )
    expect(getStunServers([relay, `${relay}/webrtc`, order[0] as string].map((at) => multiaddr(at)))).toEqual(
      ['8.8.8.8:4001'],
    )
  })
})

describe('relays', () => {
  it('RTE-3 groups relays by IP prefix (/16 for IPv4, /32 for IPv6)', () => {
    const networks = [
      '/ip4/8.8.8.8/tcp/1',
      '/ip4/8.8.9.9/tcp/2',
      '/ip4/8.9.8.8/tcp/1',
      '/ip6/2a10:b0::1/tcp/1',
    ]
    const names = [...networks, '/ip6/2a10:b0:7::2/tcp/1', '/dns4/relay.example/tcp/1']
    const found = names.map((address) => getNetworkPrefix(multiaddr(address)))
    expect(found).toEqual(['8.8', '8.8', '8.9', '2a10.b0', '2a10.b0', 'relay.example'])
  })

  it('RTE-1 RTE-3 a node moves its relay reservations as soon as the selection of relays changes', async () => {
    const relays = [0, 1, 2].map(() => createLoopbackNode({ relayServer: 'on' }))
    for (const relay of relays) {
      await relay.start()
      stops.push(() => relay.stop())
    }
    const [a = '', b = '', c = ''] = relays.map(({ self }): string => self)
    let wanted = [b, c]
    const hidden = createLoopbackNode({
      // The long period ensures that only `reroute` triggers a refresh.
      ...{ relayClient: 'on', listen: [], keepingPeriod: 600_000 },
      bootstrap: relays.map((relay) => relay.addresses()[0] as string),
      chooseRelays: (known) => known.map(({ node }) => node).filter((node) => wanted.includes(node)),
    })
    await hidden.start()
    stops.push(() => hidden.stop())
    const used = (): string[] => {
      const all = hidden.addresses().map((address) => /p2p\/(\w+)\/p2p-circuit/.exec(address)?.[1])
      return [...new Set(all.filter((relay) => relay !== undefined))].sort()
    }
    await eventually(() => used().join() === [b, c].sort().join())
    await eventually(() => hidden.peers().length === 3)
    wanted = [a, c]
    hidden.reroute()
    await eventually(() => used().join() === [a, c].sort().join())
  })
})

describe('relay outages', () => {
  it('NET-4 renews a reservation on a relay that is connected by WebRTC', async () => {
    const relay = createLoopbackNode({ relayServer: 'on' })
    await relay.start()
    stops.push(() => relay.stop())
    const node = await createLibp2pNode(
      {
        ...{ identity: createIdentity(systemRandom), clock: systemClock, datastore: new MemoryDatastore() },
        ...{ gater: {}, topics: new Map(), onMulticast: () => {} },
      },
      { network: 'local', listen: [], mdns: 'off', relayClient: 'on', topics: new Map() },
    )
    await node.start()
    stops.push(() => node.stop())
    const refresh = createRelayRefresher({
      libp2p: node,
      clock: systemClock,
      ...node.services.listening,
      choose: (known) => known.map(({ node }) => node),
      logger: silentLogger,
    })
    const isListenedAt = (): boolean =>
      node.getMultiaddrs().some((address) => getRelayPeerId(address) === relay.self)
    const dialled = async () => {
      const connection = await node.dial(multiaddr(relay.addresses()[0] as string))
      // Fake libp2p's address for such a connection, because our WebRTC transport rejects loopback candidates.
      Object.assign(connection, { remoteAddr: multiaddr(`/webrtc/p2p/${relay.self}`) })
      await eventually(async () => {
        await refresh()
        return isListenedAt()
      })
      return connection
    }
    const connection = await dialled()
    await connection.close()
    await eventually(() => !isListenedAt())
    await dialled()
    expect(node.getMultiaddrs().map(String).join()).not.toContain('/webrtc/')
  })

  it('NET-4 a node is reachable through a relay again after that relay restarts', async () => {
    const identity = createIdentity(systemRandom)
    const first = createLoopbackNode({ relayServer: 'on' }, { identity })
    await first.start()
    const address = first.addresses()[0] as string
    const hidden = createLoopbackNode({
      relayClient: 'on',
      listen: [],
      bootstrap: [address],
      keepingPeriod: 200,
    })
    await hidden.start()
    stops.push(() => hidden.stop())
    await eventually(() => hidden.addresses().some((at) => at.includes('/p2p-circuit')))
    await first.stop()
    await eventually(() => hidden.addresses().length === 0)
    const again = createLoopbackNode(
      { relayServer: 'on', listen: [address.replace(/\/p2p\/.*/, '')] },
      { identity },
    )
    await again.start()
    stops.push(() => again.stop())
    await eventually(() => hidden.addresses().some((at) => at.includes('/p2p-circuit')))
    const client = createLoopbackNode({ relayClient: 'on' })
    await client.start()
    stops.push(() => client.stop())
    const limits = { maxRequestBytes: 9, maxResponseBytes: 9, ratePerSecond: 9, burst: 9, concurrency: 9 }
    hidden.handle('/askee/test/x/1', limits, async ({ body }) => body)
    await client.dial(`${address}/p2p-circuit/p2p/${hidden.self}`)
    expect(await client.request(hidden.self, '/askee/test/x/1', utf8('x'))).toEqual(utf8('x'))
  })
})
