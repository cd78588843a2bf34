import { EventEmitter } from 'node:events'
import { setImmediate } from 'node:timers/promises'
import { VirtualTime } from '@askee/core/testing'
import { HOUR, MINUTE, SECOND } from '@askee/core/units'
import type { Startable } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { encode } from 'dns-packet'
import { expect, it, onTestFinished, vi } from 'vitest'
import { MAX_MDNS_QUERY_INTERVAL_MS, MDNS_RESPONSE_RATE, MDNS_SERVICE } from '../src/defaults.ts'
import { multicastDiscovery } from '../src/mdns.ts'
import { MulticastSchedule } from '../src/multicast-schedule.ts'
import { describeInterfaces } from './interface-table.ts'
import { randomNodeId } from './nodes.ts'

const QUERY = encode({ type: 'query', questions: [{ name: MDNS_SERVICE, type: 'PTR' }] })
const machine = vi.hoisted(() => ({
  interfaces: {},
  platform: 'linux',
  createSocket: (): unknown => undefined,
}))
vi.mock('node:dgram', () => ({ createSocket: () => machine.createSocket() }))
vi.mock('node:os', async (original) => ({
  ...(await original<object>()),
  networkInterfaces: () => machine.interfaces,
  platform: () => machine.platform,
}))

/** Starts a node that listens on all of these interfaces. As on Linux, each of its sockets receives every datagram. */
async function startNode(table: Record<string, string>, platform = 'linux') {
  machine.platform = platform
  const [time, peerId] = [new VirtualTime(), peerIdFromString(randomNodeId())]
  const sockets = new Set<EventEmitter>()
  /** For each datagram, its interface's address and the hosts that it announces. */
  const sent: string[] = []
  const state = { table, isGone: false, last: QUERY, found: [] as string[] }
  const receive = (address: string, datagram = QUERY): void => {
    for (const socket of sockets) socket.emit('message', datagram, { address })
  }
  machine.createSocket = () => {
    let [address, isStale] = ['', false]
    const socket: EventEmitter = Object.assign(new EventEmitter(), {
      bind: () => queueMicrotask(() => sockets.add(socket) && socket.emit('listening')),
      close: () => sockets.delete(socket),
      addMembership(_: string, at: string) {
        if (state.isGone) throw new Error('ENODEV')
        address = at
      },
      setMulticastInterface() {},
      setMulticastTTL() {},
      send(datagram: Buffer, _: number, __: string, done: (error: Error | null) => void) {
        isStale ||= state.isGone
        if (isStale) return done(new Error('ENODEV'))
        const hosts = String(datagram).match(/(?<=\/ip4\/)[\d.]+/g) ?? ['query']
        sent.push(`${address}: ${hosts}`)
        state.last = datagram
      },
    })
    return socket
  }
  const plug = (change: Record<string, string>): void => {
    state.table = change
    machine.interfaces = describeInterfaces(change)
  }
  const getAddrs = () =>
    Object.values(state.table).map((cidr) => multiaddr(`/ip4/${cidr.split('/')[0]}/tcp/4001`))
  const multicast = new MulticastSchedule(time, time)
  const discovery = multicastDiscovery({
    clock: time,
    multicast,
    onMulticast: ({ id, multiaddrs }) => state.found.push(`${id} ${multiaddrs}`),
  })({
    peerId,
    addressManager: { getAddresses: () => getAddrs().map((one) => one.encapsulate(`/p2p/${peerId}`)) },
    transportManager: { getAddrs },
  }) as unknown as Startable
  /** Returns what the node has sent since the last call. */
  const take = async (): Promise<string[]> => {
    await setImmediate()
    return sent.splice(0)
  }
  plug(table)
  discovery.start()
  onTestFinished(() => discovery.stop())
  return { first: await take(), take, receive, plug, time, multicast, state, sockets, peerId }
}

const CROWDED = { tun0: '10.8.0.2/8', docker0: '172.17.0.1/16', eth0: '20.0.0.7/24', wlan0: '10.0.0.5/24' }

it('NET-1 mDNS asks on each network once, and in a VPN only when the user searches', async () => {
  const { first, take, multicast } = await startNode({ ...CROWDED, eth1: '10.0.0.6/24' })
  expect(first).toEqual(['20.0.0.7: query', '10.0.0.5: query', '172.17.0.1: query'])
  multicast.queryNow()
  expect(await take()).toContain('10.8.0.2: query')
})

it('NET-9 mDNS announces on each network only its own addresses, which may be public', async () => {
  const { take, receive } = await startNode(CROWDED)
  for (const sender of ['10.0.0.9', '10.8.0.1', '20.0.0.1', '172.17.0.2', '169.254.0.9']) receive(sender)
  expect(await take()).toEqual(
    ['10.0.0.5', '10.8.0.2', '20.0.0.7', '172.17.0.1', '20.0.0.7'].map((host) => `${host}: ${host}`),
  )
})

it("NET-1 mDNS finds a neighbor in its response, and ignores the node's own", async () => {
  const neighbor = await startNode({ wlan0: '192.168.1.3/24' })
  neighbor.receive('192.168.1.2')
  neighbor.receive('192.168.1.3', neighbor.state.last)
  const { receive, state } = await startNode({ wlan0: '192.168.1.2/24', docker0: '172.17.0.1/16' })
  receive('192.168.1.3', neighbor.state.last)
  expect([neighbor.state.found, state.found]).toEqual([[], [`${neighbor.peerId} /ip4/192.168.1.3/tcp/4001`]])
})

it.each(['win32', 'darwin'])('NET-5 on %s, mDNS ignores a sender outside all subnets', async (platform) => {
  const neighbor = await startNode({ wlan0: '192.168.1.3/24' })
  neighbor.receive('192.168.1.2')
  const { receive, take, state } = await startNode({ wlan0: '192.168.1.2/24' }, platform)
  for (const sender of ['12.0.0.2', '192.168.2.3']) {
    receive(sender, neighbor.state.last)
    receive(sender, QUERY)
  }
  expect([state.found, await take()]).toEqual([[], []])
  receive('192.168.1.3', neighbor.state.last)
  expect(state.found).toHaveLength(1)
})

it('NET-1 mDNS follows interfaces that appear, vanish and return', async () => {
  const { take, plug, time, multicast, state, sockets } = await startNode({ eth0: '10.0.0.5/24' })
  const queryAgain = async (isGone: boolean): Promise<string[]> => {
    state.isGone = isGone
    multicast.restart()
    await time.advance(SECOND)
    return take()
  }
  plug({ wlan0: '192.168.1.2/24' })
  expect(await queryAgain(false)).toEqual(['192.168.1.2: query'])
  // First the sending fails, and then the joining of the group.
  expect([await queryAgain(true), await queryAgain(true)]).toEqual([[], []])
  expect(await queryAgain(false)).toEqual(['192.168.1.2: query'])
  expect(sockets.size).toBe(1)
})

it('NET-1 mDNS answers only a few of many queries, and still those of another network', async () => {
  const { take, receive } = await startNode(CROWDED)
  for (let i = 0; i < 100; i++) receive('172.17.0.2')
  receive('10.0.0.9')
  expect(await take()).toHaveLength(MDNS_RESPONSE_RATE.burst + 1)
})

it('NET-7 mDNS asks ever more rarely, but at once for a user, and often again after a move', async () => {
  const time = new VirtualTime()
  const schedule = new MulticastSchedule(time, time)
  const query = vi.fn()
  const countDuring = async (span: number, act = (): void => {}): Promise<number> => {
    query.mockClear()
    act()
    await time.advance(span)
    return query.mock.calls.length
  }
  expect(await countDuring(MINUTE, () => schedule.start(query))).toBe(5)
  await time.advance(HOUR)
  expect(await countDuring(HOUR)).toBe(HOUR / MAX_MDNS_QUERY_INTERVAL_MS)
  expect(await countDuring(1, () => [1, 2].map(() => schedule.queryNow()))).toBe(1)
  expect(await countDuring(MINUTE, () => schedule.restart())).toBe(5)
  expect(await countDuring(HOUR, () => schedule.stop())).toBe(0)
})
