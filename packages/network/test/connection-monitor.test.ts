import { silentLogger } from '@askee/core'
import { eventually, VirtualTime } from '@askee/core/testing'
import type { Connection } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { afterEach, expect, it } from 'vitest'
import { monitorConnections, probeConnection, probeSuperseded } from '../src/connection-monitor.ts'
import {
  CONNECTION_PING_INTERVAL_MS,
  CONNECTION_PING_TIMEOUT_MS,
  RARE_PING_ROUNDS,
  REQUEST_PROTOCOL,
  SUPERSEDED_PING_TIMEOUT_MS,
} from '../src/defaults.ts'
import { connectTo, startHostileNode } from './hostile.ts'
import { createLoopbackNode, randomNodeId } from './nodes.ts'

const stops: (() => unknown)[] = []
afterEach(async () => {
  for (const stop of stops.splice(0).reverse()) await stop()
})

/**
 * Creates a fake connection that calls `ping` when it is probed. `over` selects whether the probe is a ping of the stream
 * multiplexer or a new stream.
 */
function connection(ping: () => Promise<number>, over: 'muxer' | 'stream') {
  const aborted: Error[] = []
  return {
    aborted,
    status: 'open',
    direction: 'inbound',
    remoteAddr: multiaddr('/ip4/127.0.0.1/tcp/1'),
    maConn: new EventTarget(),
    streams: [],
    remotePeer: peerIdFromString(randomNodeId()),
    muxer: over === 'muxer' ? { ping } : {},
    newStream: async () => ({ close: ping }),
    abort: (error: Error) => aborted.push(error),
  } as unknown as Connection & { aborted: Error[]; maConn: EventTarget }
}

const silence = (): Promise<number> => new Promise(() => {})

it('NET-4 the connection monitor aborts only the connections that do not answer a ping', async () => {
  const time = new VirtualTime()
  const dead = [connection(silence, 'muxer'), connection(() => Promise.reject(new Error('gone')), 'stream')]
  const alive = [connection(async () => 7, 'muxer'), connection(async () => 7, 'stream')]
  const libp2p = { getConnections: () => [...dead, ...alive] }
  stops.push(monitorConnections({ libp2p, timers: time, logger: silentLogger }))
  await time.advance(2 * CONNECTION_PING_INTERVAL_MS - 1)
  expect(dead[0]?.aborted).toEqual([])
  await time.advance(1)
  expect(dead.map(({ aborted }) => aborted.length > 0)).toEqual([true, true])
  expect(alive.map(({ aborted }) => aborted.length)).toEqual([0, 0])
  expect(alive[0]?.rtt).toBe(7)
})

it.for(['receives bytes', 'receives over WebRTC', 'sends over WebRTC'] as const)(
  'NET-8 a connection that %s is alive while its ping waits',
  async (activity) => {
    const time = new VirtualTime()
    const busy = connection(silence, activity === 'receives bytes' ? 'muxer' : 'stream')
    const channel = { bufferedAmount: 2 }
    const stream = Object.assign(new EventTarget(), {
      channel,
      status: 'open',
      protocol: REQUEST_PROTOCOL,
      listenerCount: () => 1,
    })
    Object.assign(busy, { streams: [stream] })
    const probe = () => probeConnection(busy, { timers: time, logger: silentLogger })
    const during = probe()
    if (activity === 'sends over WebRTC') channel.bufferedAmount--
    else (activity === 'receives bytes' ? busy.maConn : stream).dispatchEvent(new Event('message'))
    await time.advance(CONNECTION_PING_TIMEOUT_MS)
    expect([await during, busy.aborted.length]).toEqual([true, 0])
    const afterwards = probe()
    await time.advance(CONNECTION_PING_TIMEOUT_MS)
    expect([await afterwards, busy.aborted.length]).toEqual([false, 1])
  },
)

it('NET-8 a dead connection is dropped early when its peer connects again', async () => {
  const time = new VirtualTime()
  const opened = connection(silence, 'muxer')
  const all = [connection(silence, 'muxer'), connection(async () => 7, 'muxer'), opened]
  probeSuperseded(opened, { libp2p: { getConnections: () => all }, timers: time, logger: silentLogger })
  await time.advance(SUPERSEDED_PING_TIMEOUT_MS)
  expect(all.map(({ aborted }) => aborted.length)).toEqual([1, 0, 0])
})

it('NET-7 the connection monitor of a crowd pings less often, and waits longer for an answer', async () => {
  const time = new VirtualTime()
  let pings = 0
  const slow = async () => {
    pings++
    await time.sleep(2 * CONNECTION_PING_INTERVAL_MS)
    return 7
  }
  const crowd = Array.from({ length: 300 }, () => connection(slow, 'muxer'))
  stops.push(
    monitorConnections({ libp2p: { getConnections: () => [...crowd] }, timers: time, logger: silentLogger }),
  )
  await time.advance(4 * CONNECTION_PING_INTERVAL_MS - 1)
  expect(pings).toBe(300)
  expect(crowd.flatMap(({ aborted }) => aborted)).toEqual([])
})

it('NET-7 spare peers and WebRTC connections are pinged rarely', async () => {
  const time = new VirtualTime()
  const pings = [0, 0, 0]
  const all = pings.map((_, i) => connection(async () => ++(pings[i] as number), 'muxer'))
  Object.assign(all[2] as Connection, { remoteAddr: multiaddr('/webrtc') })
  const parts = { libp2p: { getConnections: () => all }, timers: time, logger: silentLogger }
  stops.push(monitorConnections(parts, (one) => one === all[1]))
  await time.advance(2 * RARE_PING_ROUNDS * CONNECTION_PING_INTERVAL_MS)
  expect(pings).toEqual([2 * RARE_PING_ROUNDS, 2, 2])
})

it('PER-2 a node opens a request stream as soon as a peer connects, before it has any request to send', async () => {
  const node = createLoopbackNode()
  await node.start()
  stops.push(() => node.stop())
  const other = await startHostileNode()
  stops.push(() => other.stop())
  const opened: string[] = []
  await other.handle('/askee/request/1', (_stream, { remotePeer }) => void opened.push(remotePeer.toString()))
  await connectTo(other, node.addresses()[0] as string)
  await eventually(() => opened.length > 0)
  expect(opened).toEqual([node.self])
})
