import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { utf8 } from '@askee/core'
import { eventually, VirtualTime } from '@askee/core/testing'
import { expect, it, onTestFinished } from 'vitest'
import { ADDRESS_TIMEOUT_MS, MAX_DIAL_TIME_MS } from '../src/defaults.ts'
import { startDialDeadline } from '../src/dial-deadline.ts'
import { connectTo, startHostileNode } from './hostile.ts'
import { addressOf, startLeaf, startNode } from './started-nodes.ts'

const ECHO = '/askee/test/echo/1'
const STEP = { type: 'upgrader:encrypt-outbound-connection' }

/** Starts a TCP proxy that adds a round trip of one second, and returns the address that leads through it. */
async function startDistantProxy(address: string): Promise<string> {
  const server = createServer((inner) => {
    const outer = connect(Number(address.split('/')[4]), '127.0.0.1')
    for (const [from, to] of [
      [inner, outer],
      [outer, inner],
    ] as const) {
      from.on('data', (bytes) => setTimeout(() => to.write(bytes), 500))
      from.on('error', () => {}).on('close', () => to.destroy())
    }
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return address.replace(/\/tcp\/\d+/, `/tcp/${(server.address() as AddressInfo).port}`)
}

it('NET-8 a peer is reached through a relay at a round trip of one second', async () => {
  const relay = await startNode({ relayServer: 'on' })
  const hidden = await startLeaf({ relayClient: 'on', bootstrap: [addressOf(relay)] })
  const limits = { maxRequestBytes: 9, maxResponseBytes: 9, ratePerSecond: 9, burst: 9, concurrency: 9 }
  hidden.handle(ECHO, limits, async ({ body }) => body)
  await eventually(() => hidden.addresses().length > 0)
  const node = await startLeaf({ relayClient: 'on' })
  const address = `${await startDistantProxy(addressOf(relay))}/p2p-circuit/p2p/${hidden.self}`
  await eventually(() => node.dial(address))
  expect(await node.request(hidden.self, ECHO, utf8('x'))).toEqual(utf8('x'))
})

it('NET-8 an address that stops responding is abandoned after one short timeout', async () => {
  const time = new VirtualTime()
  const { options } = startDialDeadline({ clock: time, timers: time }, ADDRESS_TIMEOUT_MS, {})
  options.onProgress(STEP)
  await time.advance(ADDRESS_TIMEOUT_MS - 1)
  options.onProgress({ type: 'tcp:open-connection' })
  await time.advance(1)
  expect(options.signal.reason).toMatchObject({ code: 'mesh/unreachable' })
})

it('NET-8 a slow handshake gets longer steps, but cannot last for ever', async () => {
  const time = new VirtualTime()
  const { options } = startDialDeadline({ clock: time, timers: time }, ADDRESS_TIMEOUT_MS, {})
  for (const step of [2000, 6000, 20_000, MAX_DIAL_TIME_MS - 28_001]) {
    await time.advance(step)
    options.onProgress(STEP)
  }
  expect(options.signal.aborted).toBe(false)
  await time.advance(1)
  expect(options.signal.aborted).toBe(true)
})

it('NET-8 a failed identify exchange is repeated', async () => {
  const [node, other] = [await startNode(), await startHostileNode()]
  onTestFinished(() => other.stop())
  let attempts = 0
  await other.unhandle('/ipfs/id/1.0.0')
  await other.handle('/ipfs/id/1.0.0', (stream) => stream.abort(new Error(`attempt ${++attempts}`)))
  await connectTo(other, addressOf(node))
  await eventually(() => attempts > 1)
})
