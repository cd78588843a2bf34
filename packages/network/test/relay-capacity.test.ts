import { type NodeId, systemTimers, type Timers, utf8 } from '@askee/core'
import { eventually } from '@askee/core/testing'
import { noise } from '@chainsafe/libp2p-noise'
import { identify } from '@libp2p/identify'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import { expect, it, onTestFinished } from 'vitest'
import type { Libp2pMesh, Libp2pMeshInit } from '../src/index.ts'
import { createRelayTransport } from '../src/patches/relay-transport.ts'
import { spreadOverRelays } from '../src/reach/addresses.ts'
import { createLoopbackNode, randomNodeId } from './nodes.ts'

const ECHO = '/askee/test/echo/1'
const LIMITS = {
  maxRequestBytes: 65_536,
  maxResponseBytes: 65_536,
  ratePerSecond: 99,
  burst: 99,
  concurrency: 9,
}

async function started(init: Partial<Libp2pMeshInit>, timers = systemTimers): Promise<Libp2pMesh> {
  const node = createLoopbackNode(init, { timers })
  await node.start()
  onTestFinished(() => node.stop())
  return node
}

const startRelay = () => started({ relayServer: 'on', minimumPeers: 0 })
const startHidden = (relays: readonly Libp2pMesh[]) =>
  started({
    listen: [],
    relayClient: 'on',
    dht: 'client',
    minimumPeers: 0,
    bootstrap: relays.flatMap((relay) => relay.addresses()),
  })
const through = (relay: Libp2pMesh, to: Libp2pMesh): string =>
  `${relay.addresses()[0]}/p2p-circuit/p2p/${to.self}`

it('NET-7 a relay holds more than 64 peers, and one of them dials all others through it', async () => {
  const relay = await startRelay()
  const requester = await startHidden([relay])
  const others: Libp2pMesh[] = []
  for (let i = 0; i < 70; i++) others.push(await startHidden([relay]))
  await eventually(() => relay.relayStats()?.reservations === 71)
  for (const other of others) await eventually(() => requester.dial(through(relay, other)))
  await eventually(() => relay.relayStats()?.circuits === 70)
})

it('NET-7 a relay counts its circuits and their traffic, and frees the place of a peer that leaves', async () => {
  const relay = await startRelay()
  const [requester, volunteer] = [await startHidden([relay]), await startHidden([relay])]
  requester.handle(ECHO, LIMITS, async ({ body }) => body)
  await eventually(() => relay.relayStats()?.reservations === 2)
  await eventually(() => volunteer.dial(through(relay, requester)))
  const { circuitsOpened, bytes } = relay.relayStats()!
  await volunteer.dial(through(relay, requester))
  await volunteer.request(requester.self, ECHO, new Uint8Array(50_000))
  expect(relay.relayStats()).toMatchObject({ circuits: 1, circuitsOpened })
  expect(relay.relayStats()!.bytes - bytes).toBeGreaterThan(100_000)
  expect(relay.relayStats()!.bytes - bytes).toBeLessThan(120_000)
  // Small messages are acknowledged together. These add up to several windows.
  for (let i = 0; i < 60; i++)
    expect(await volunteer.request(requester.self, ECHO, new Uint8Array(20_000))).toHaveLength(20_000)
  await volunteer.stop()
  await eventually(() => relay.relayStats()?.reservations === 1 && relay.relayStats()?.circuits === 0)
  expect(requester.relayStats()).toBeUndefined()
})

it('NET-7 volunteers that enter through one of three relays move to the relay that each prefers', async () => {
  const relays = [await startRelay(), await startRelay(), await startRelay()]
  const requester = await startHidden(relays)
  requester.handle(ECHO, LIMITS, async ({ body }) => body)
  await eventually(() => relays.every((relay) => requester.addresses().some((at) => at.includes(relay.self))))
  const volunteers: Libp2pMesh[] = []
  for (let i = 0; i < 9; i++) volunteers.push(await startHidden([]))
  for (const volunteer of volunteers) await eventually(() => volunteer.dial(through(relays[0]!, requester)))
  const ids = relays.map(({ self }) => self)
  const expected = ids.map((id) => volunteers.filter(({ self }) => preferredRelay(self, ids) === id).length)
  await expect.poll(() => relays.map((relay) => relay.relayStats()?.circuits)).toEqual(expected)
  for (const volunteer of volunteers)
    expect([...(await volunteer.request(requester.self, ECHO, utf8('a')))]).toEqual([97])
})

it('NET-7 nodes prefer each of several equal relays about equally often', () => {
  const relays = [randomNodeId(), randomNodeId(), randomNodeId()]
  const choices = Array.from({ length: 3000 }, (_, i) => preferredRelay(`node-${i}` as NodeId, relays))
  for (const relay of relays) expect(choices.filter((one) => one === relay).length).toBeGreaterThan(800)
})

function preferredRelay(self: NodeId, relays: readonly NodeId[]): NodeId | undefined {
  const known = relays.map((node) => ({ node, latency: null, network: '127.0', isUsed: false }))
  return spreadOverRelays(self)(known, 1)[0]
}

it('NET-7 nodes that cannot connect directly open no circuit for spare peers or records, and one for each result of a lookup', async () => {
  const relay = await startRelay()
  const init = { listen: [], relayClient: 'on', keepingPeriod: 100, bootstrap: relay.addresses() } as const
  const nodes: Libp2pMesh[] = []
  // A node looks its neighbors up until it has a reservation, so the short rounds begin after that.
  let hasReservations = false
  let ticks = 0
  const timers: Timers = {
    ...systemTimers,
    every: (period, run) =>
      systemTimers.every(period, () => {
        if (!hasReservations) return
        ticks++
        run()
      }),
  }
  for (let i = 0; i < 6; i++) nodes.push(await started(init, timers))
  await eventually(() => nodes.every((node) => node.addresses().length > 0))
  hasReservations = true
  const [asker] = nodes as [Libp2pMesh]
  for (const { self } of nodes) await eventually(async () => (await relay.addressesOf?.(self))?.length !== 0)
  await eventually(() => relay.closestKnown(utf8('key'), 20).length === nodes.length)
  for (const node of nodes) await node.getRecord({ namespace: 'test', owner: asker.self, name: 'a' })
  // The nodes now know each other's addresses, and each has several rounds to dial them.
  ticks = 0
  await eventually(() => ticks > 30 * nodes.length)
  expect(relay.relayStats()?.circuitsOpened).toBe(0)
  await expect.poll(() => asker.closestPeers(utf8('key'), 20)).toHaveLength(nodes.length)
  expect(relay.relayStats()?.circuitsOpened).toBeGreaterThanOrEqual(nodes.length - 1)
})

it('NET-7 a relay carries more than 300 circuits to one peer', async () => {
  const relay = await startRelay()
  const requester = await startHidden([relay])
  const dialer = await createLibp2p({
    transports: [tcp(), createRelayTransport(1000)],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    connectionManager: { maxConnections: 1000 },
    connectionMonitor: { enabled: false },
    services: { identify: identify({ runOnConnectionOpen: false }) },
  })
  onTestFinished(() => dialer.stop())
  await eventually(() => relay.relayStats()?.reservations === 1)
  const address = multiaddr(through(relay, requester))
  for (let i = 0; i < 310; i++) await eventually(() => dialer.dial(address, { force: true }))
  expect(relay.relayStats()?.circuits).toBeGreaterThan(300)
})
