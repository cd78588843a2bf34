import { type NodeId, silentLogger, systemRandom } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import type { Libp2p, Stream } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { expect, it } from 'vitest'
import { BootstrapPeerTracker } from '../src/bootstrap-peer-tracker.ts'
import { MIN_PEERS_WHILE_SETTLING, REDIAL_INTERVAL_MS } from '../src/defaults.ts'
import { PeerEvictionTracker, peerDatastoreKey } from '../src/peer-eviction.ts'
import { PeerManager } from '../src/peer-manager.ts'
import { receiveFrames } from '../src/requests/frame-receiver.ts'

const remoteAddr = multiaddr('/ip4/127.0.0.1/tcp/1')
const randomId = (): NodeId => createIdentity(systemRandom).id

function startManager(connected: number) {
  const time = new VirtualTime()
  const node = { stalled: 0, isSettling: true, pingTimeouts: new Set<number>() }
  const clock = { now: () => time.now() + node.stalled, monotonic: () => time.monotonic() + node.stalled }
  const known = new PeerEvictionTracker(randomId())
  for (let i = 0; i < 20; i++) known.add(peerDatastoreKey(peerIdFromString(randomId())))
  const connections = Array(connected).fill({ remotePeer: peerIdFromString(randomId()), remoteAddr })
  const libp2p = {
    getConnections: () => connections,
    peerStore: { get: async () => ({ addresses: [{ multiaddr: remoteAddr }] }) },
    dial: async (remotePeer: unknown) => connections.push({ remotePeer, remoteAddr }),
  } as unknown as Libp2p
  new PeerManager(
    {
      libp2p,
      clock,
      timers: time,
      random: systemRandom,
      logger: silentLogger,
      known,
      firstPeers: new BootstrapPeerTracker([], clock),
      ping: async (_, timeout) => node.pingTimeouts.add(timeout),
      discoverPeers: async () => {},
      isSettling: () => node.isSettling,
    },
    { bootstrap: [], minimumPeers: 8, period: REDIAL_INTERVAL_MS },
  ).start()
  return { time, node, connections }
}

it('NET-7 a node dials fewer peers until it has settled', async () => {
  const { time, node, connections } = startManager(0)
  await time.advance(3 * REDIAL_INTERVAL_MS)
  expect(connections).toHaveLength(MIN_PEERS_WHILE_SETTLING)
  node.isSettling = false
  await time.advance(REDIAL_INTERVAL_MS)
  expect(connections).toHaveLength(8)
})

it('NET-7 a stalled node gives a crowd more time to answer its pings', async () => {
  const { time, node, connections } = startManager(5000)
  node.stalled = 30_000
  await time.advance(REDIAL_INTERVAL_MS)
  expect([...node.pingTimeouts]).toEqual([5000 + 10 * connections.length])
})

it('NET-5 a stalled node does not blame a peer for a frame that it has not read yet', () => {
  const due = new Set<() => void>()
  const timers = Object.assign(new VirtualTime(), {
    after(_: number, callback: () => void) {
      due.add(callback)
      return () => void due.delete(callback)
    },
  })
  /** Runs all timers that are set, as after a long stall. */
  const stall = (): void => {
    for (const callback of [...due]) if (due.delete(callback)) callback()
  }
  const stream = new EventTarget()
  const violations: unknown[] = []
  receiveFrames(stream as unknown as Stream, { open: () => 'keep', frame() {} }, timers, (error) =>
    violations.push(error),
  )
  stream.dispatchEvent(new MessageEvent('message', { data: Uint8Array.of(0, 0, 0, 9, 2) }))
  stall()
  expect(violations).toEqual([])
  stall()
  expect(violations).toHaveLength(1)
})
