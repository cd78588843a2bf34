import { utf8 } from '@askee/core'
import { eventually } from '@askee/core/testing'
import { expect, it, onTestFinished, vi } from 'vitest'
import { RelayFailover } from '../src/reach/relay-failover.ts'
import { addressOf, startLeaf, startNode } from './started-nodes.ts'

const ECHO = '/askee/test/echo/1'
const LIMITS = { maxRequestBytes: 1, maxResponseBytes: 1, ratePerSecond: 10, burst: 10, concurrency: 1 }

it('NET-7 reaches a peer again after its connection closed while a request stream was opening', async () => {
  const [hub, leaf] = [await startNode({ minimumPeers: 0 }), await startLeaf()]
  hub.handle(ECHO, LIMITS, async ({ body }) => body)
  let wasClosed = false
  const spy = vi.spyOn(RelayFailover.prototype, 'unlessReplaced')
  onTestFinished(() => spy.mockRestore())
  spy.mockImplementation(async (connection, opening) => {
    const stream = await opening
    if (!wasClosed && connection.remotePeer.toString() === hub.self) {
      connection.abort(new Error('closed by the test'))
      wasClosed = true
    }
    return stream
  })
  await leaf.dial(addressOf(hub))
  await eventually(() => wasClosed)
  await leaf.dial(addressOf(hub))
  const response = await leaf.request(hub.self, ECHO, utf8('x'), { maxResponseBytes: 1 })
  expect([...response]).toEqual([...utf8('x')])
})
