import { eventually } from '@askee/core/testing'
import type { Connection, StreamMuxer } from '@libp2p/interface'
import { expect, it, onTestFinished } from 'vitest'
import { startHostileNode } from './hostile.ts'
import { startLibp2pNode } from './started-nodes.ts'

const PROTOCOL = '/askee/test/burst/1'

const muxerOf = (connection: Connection) =>
  (connection as unknown as { muxer: StreamMuxer & { ping(): Promise<number> } }).muxer

it('NET-1 accepts many streams that arrive before the connection is ready', async () => {
  const arrived = Promise.withResolvers<boolean>()
  // libp2p asks this after it has created the multiplexer, and before it listens for streams.
  const gater = { denyInboundUpgradedConnection: () => arrived.promise }
  const listener = await startLibp2pNode({ listen: ['/ip4/127.0.0.1/tcp/0'] }, { gater })
  await listener.handle(PROTOCOL, () => {})
  const connection = await (await startLibp2pNode()).dial(listener.getMultiaddrs())
  const streams = Promise.all(Array.from({ length: 30 }, () => connection.newStream(PROTOCOL)))
  // The first call may join an earlier ping. The second ping follows the streams' first frames.
  const pinged = muxerOf(connection)
    .ping()
    .then(() => muxerOf(connection).ping())
  await Promise.race([streams, pinged]).finally(() => arrived.resolve(false))
  expect((await streams).filter(({ status }) => status === 'open')).toHaveLength(30)
})

it('NET-1 replaces a connection whose multiplexer the peer has given up', async () => {
  const [node, peer] = [await startLibp2pNode(), await startHostileNode()]
  onTestFinished(() => peer.stop())
  const first = await node.dial(peer.getMultiaddrs())
  await eventually(() => peer.getConnections().length > 0)
  // This is what unpatched libp2p does after more than 10 early streams.
  muxerOf(peer.getConnections()[0] as Connection).abort(new Error('too many early streams'))
  await eventually(() => muxerOf(first).status === 'closed')
  expect(first.status).toBe('aborted')
  expect(await node.services.ping.ping(peer.getMultiaddrs())).toBeGreaterThanOrEqual(0)
})
