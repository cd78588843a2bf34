import { type NodeId, systemRandom, utf8 } from '@askee/core'
import { eventually } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { explainPath, type Libp2pMesh } from '@askee/network'
import { RELAY_V2_HOP_CODEC } from '@libp2p/circuit-relay-v2'
import { describe, expect, it } from 'vitest'
import { randomNodeId } from './nodes.ts'
import { startStandardRelay } from './standard-relay.ts'
import { addressOf, startLeaf, startNode } from './started-nodes.ts'

const WORK = '/askee/test/echo/1'
const INVITATION = '/askee/discovery/invitation/1'
const LIMITS = { maxRequestBytes: 9, maxResponseBytes: 9, ratePerSecond: 9, burst: 9, concurrency: 9 }
const BODY = utf8('x')

async function meetAt(relay: string): Promise<{ hidden: Libp2pMesh; dialer: Libp2pMesh; events: string[] }> {
  const [hidden, dialer] = [await startLeaf(), await startLeaf()]
  for (const protocol of [WORK, INVITATION] as const)
    hidden.handle(protocol, LIMITS, async ({ body }) => body)
  const events: string[] = []
  dialer.onPeer((peer, state) => peer === hidden.self && events.push(state))
  hidden.setRelays([relay])
  await eventually(() => hidden.addresses().length > 0)
  await dialer.dial(addressOf(hidden))
  return { hidden, dialer, events }
}

describe('a peer that returns before its old connection ends', () => {
  it('NET-1 stays connected, and is reported once that connection has ended', async () => {
    const node = await startNode()
    const events: string[] = []
    node.onPeer((_peer, state) => events.push(state))
    node.onConnectionReplaced?.(() => events.push('replaced'))
    const identity = createIdentity(systemRandom)
    const [before, after] = [await startLeaf({}, { identity }), await startLeaf({}, { identity })]
    node.handle(WORK, LIMITS, async ({ body }) => body)
    for (const peer of [before, after]) await peer.request(await peer.dial(addressOf(node)), WORK, BODY)
    expect(events).toEqual(['connected'])

    await before.stop()
    await expect.poll(() => events).toEqual(['connected', 'replaced'])
    await after.stop()
    await expect.poll(() => events).toEqual(['connected', 'replaced', 'disconnected'])
  })
})

describe('a limited relay', () => {
  it('NET-9 carries an invitation but no work, and both sides learn the remedy', async () => {
    const { hidden, dialer, events } = await meetAt((await startStandardRelay()).address)
    expect(await dialer.request(hidden.self, INVITATION, BODY)).toEqual(BODY)
    await expect(dialer.request(hidden.self, WORK, BODY)).rejects.toMatchObject({
      code: 'mesh/unreachable',
      message: expect.stringContaining('use an Askee relay'),
    })
    await expect
      .poll(() =>
        hidden
          .paths()
          .map((path) => explainPath(path).remedy)
          .join(),
      )
      .toContain('use an Askee relay')
    expect(events).toEqual([])
    expect(hidden.isConnected(dialer.self)).toBe(false)
  })

  it('NET-9 keeps its failed path listed after the circuit ends', async () => {
    const { node, address } = await startStandardRelay()
    const { hidden, dialer } = await meetAt(address)
    await eventually(() => dialer.pathTo(hidden.self)?.reason === 'unsupported')
    await node.stop()
    await eventually(() => dialer.connectionStats().open === 0)
    expect(dialer.paths()).toMatchObject([{ node: hidden.self, kind: 'signaling' }])
  })

  it.for(['hidden', 'dialer'] as const)(
    'NET-9 is left when the %s node adds an Askee relay',
    async (role) => {
      const { address } = await startStandardRelay()
      const { hidden, dialer, events } = await meetAt(address)
      const relay = await startNode({ relayServer: 'on' })
      const node = { hidden, dialer }[role]
      node.setRelays([address, addressOf(relay)])
      await expect.poll(() => events).toEqual(['connected'])
      expect(await dialer.request(hidden.self, WORK, BODY)).toEqual(BODY)
      expect(dialer.pathTo(hidden.self)).toMatchObject({ kind: 'relayed', relay: relay.self })
      expect(dialer.pathTo(relay.self)).toMatchObject({ kind: 'direct', reason: 'local-network' })
    },
  )
})

describe('a named relay', () => {
  it('NET-9 carries work if it sets no limits', async () => {
    const { hidden, dialer } = await meetAt((await startStandardRelay({ applyDefaultLimit: false })).address)
    expect(await dialer.request(hidden.self, WORK, BODY)).toEqual(BODY)
  })

  it('NET-9 can be replaced and restored while the node runs', async () => {
    const [first, second] = [await startStandardRelay(), await startStandardRelay()]
    const node = await startLeaf({ network: 'public', upnp: 'off' })
    for (const { address } of [first, second, first]) {
      expect(await node.testRelay(address)).toMatchObject({ state: 'ok' })
      node.setRelays([address])
      await expect.poll(() => node.firstPeers?.()).toEqual([{ address, state: 'connected' }])
      await expect.poll(() => node.peers()).toHaveLength(1)
    }
  })

  it('NET-9 that refuses a reservation twice is left alone', async () => {
    const { node: relay, address } = await startStandardRelay()
    let requests = 0
    await relay.handle(RELAY_V2_HOP_CODEC, (stream) => stream.abort(new Error(`refusal ${++requests}`)), {
      force: true,
    })
    const node = await startLeaf({ relayClient: 'on', bootstrap: [address], keepingPeriod: 20 })
    await eventually(() => requests >= 2)
    const other = await startStandardRelay()
    node.setRelays([address, other.address])
    await eventually(() => node.addresses().length > 0)
    expect(requests).toBe(2)
  })

  it('NET-9 that is no agent receives no requests', async () => {
    const { node: relay, address } = await startStandardRelay()
    const node = await startLeaf({ relayClient: 'on', bootstrap: [address] })
    await eventually(() => node.addresses().length > 0)
    let streams = 0
    await relay.handle('/askee/request/1', (stream) => stream.abort(new Error(`stream ${++streams}`)))
    await expect(node.request(node.peers()[0] as NodeId, WORK, BODY)).rejects.toMatchObject({
      code: 'mesh/unsupported-protocol',
    })
    expect(streams).toBe(0)
  })

  it('NET-9 contributes only dialable addresses, and none once it is removed', async () => {
    const { address } = await startStandardRelay()
    const node = await startLeaf({ relayClient: 'on' })
    node.setRelays([address])
    await expect.poll(() => node.addresses()).toEqual([`${address}/p2p-circuit/p2p/${node.self}`])
    node.setRelays([])
    await expect.poll(() => node.addresses()).toEqual([])
  })
})

describe('testing a relay', () => {
  it('NET-9 distinguishes the kinds of relay, and keeps none', async () => {
    const node = await startLeaf({ relayClient: 'on' })
    const ok = { state: 'ok', public: false, stun: false }
    expect(await node.testRelay((await startStandardRelay()).address)).toEqual({ ...ok, limited: true })
    expect(await node.testRelay(addressOf(await startNode({ relayServer: 'on' })))).toEqual({
      ...ok,
      limited: false,
    })
    expect(await node.testRelay((await startStandardRelay({ maxReservations: 0 })).address)).toEqual({
      state: 'refused',
    })
    expect(await node.testRelay(addressOf(await startNode()))).toEqual({ state: 'not-a-relay' })
    await expect.poll(() => [...node.peers(), ...node.addresses()]).toEqual([])
  })

  it('NET-9 tests the given address of a relay that is connected at another', async () => {
    const listen = ['/ip4/127.0.0.1/tcp/0', '/ip4/127.0.0.1/tcp/0/ws']
    const [node, relay] = [await startLeaf(), await startNode({ relayServer: 'on', listen })]
    const [first = '', second = ''] = relay.addresses()
    await node.dial(first)
    const other = await startNode()
    expect(await node.testRelay(addressOf(other).replace(other.self, relay.self))).toMatchObject({
      state: 'unreachable',
    })
    expect(await node.testRelay(second)).toMatchObject({ state: 'ok' })
  })

  it('NET-9 explains a malformed address, a wrong id and a malformed response', async () => {
    const [node, relay] = [await startLeaf(), await startStandardRelay()]
    const host = relay.address.replace(/\/p2p\/.*/, '')
    for (const address of ['', 'relay', host, `${relay.address}/p2p-circuit/p2p/${randomNodeId()}`]) {
      expect(await node.testRelay(address)).toMatchObject({ cause: 'unsupported-address' })
      expect(() => node.setRelays([address])).toThrow('/p2p/ID')
    }
    expect(await node.testRelay(`${host}/p2p/${randomNodeId()}`)).toMatchObject({ cause: 'wrong-peer' })
    await relay.node.handle(RELAY_V2_HOP_CODEC, (stream) => void stream.send(Uint8Array.of(2, 0x1a, 99)), {
      force: true,
    })
    expect(await node.testRelay(relay.address)).toMatchObject({ error: expect.stringContaining('malformed') })
  })
})
