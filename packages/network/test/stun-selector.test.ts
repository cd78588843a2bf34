import { stunServerSchema } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { multiaddr } from '@multiformats/multiaddr'
import { expect, it } from 'vitest'
import { getStunServers } from '../src/reach/addresses.ts'
import { createStunSelector, probeStunServer } from '../src/reach/stun.ts'
import { StunSelector } from '../src/reach/stun-selector.ts'
import { randomNodeId, systemMeshComponents } from './nodes.ts'
import { addressOf, startNode } from './started-nodes.ts'

function createSelector(time: VirtualTime, probe: (address: string) => Promise<boolean>): StunSelector {
  return new StunSelector({
    clock: time,
    timers: time,
    candidates: () => ['a:1', 'b:1'],
    resolve: async (server) => server,
    probe,
  })
}

it('NET-9 selects the STUN server that answers, and notices when that changes', async () => {
  const time = new VirtualTime()
  let open = 'b:1'
  const selector = createSelector(time, async (address) => address === open)
  expect(await selector.select()).toEqual(['b:1'])
  open = 'a:1'
  await time.advance(30_000)
  expect(await selector.select()).toEqual(['a:1'])
})

it('NET-9 silent STUN servers delay a handshake by two seconds, and are still tried', async () => {
  const time = new VirtualTime()
  const selector = createSelector(time, () => time.sleep(3000).then(() => false))
  const selected = selector.select()
  await time.advance(2000)
  expect(await selected).toEqual(['a:1', 'b:1'])
  await time.advance(3000)
  expect(await selector.check()).toBe('silent')
})

it('NET-9 a STUN server at a private address is not used', async () => {
  const port = addressOf(await startNode({ relayServer: 'on' })).split('/')[4]
  const components = systemMeshComponents()
  expect(await probeStunServer(`127.0.0.1:${port}`, components)).toBe(true)
  const selector = createStunSelector(components, () => [`127.0.0.1:${port}`, `localhost:${port}`, 'no port'])
  expect(await selector.select()).toEqual([])
})

it('NET-9 derives the STUN server of a relay that is known only by name', () => {
  const relays = ['/dns4/a.example/tcp/443/tls/ws', '/dns4/b.example/tcp/5000']
  const addresses = relays.map((relay) => multiaddr(`${relay}/p2p/${randomNodeId()}/p2p-circuit`))
  expect(getStunServers(addresses)).toEqual(['a.example:4001', 'b.example:5000'])
})

it.each(['host', 'host:0', 'host:65536', ':1', 'user@host:1', 'stun:host:1', 'host:1\n'])(
  'NET-9 rejects the STUN server %j',
  (text) => {
    expect(stunServerSchema.safeParse(text).success).toBe(false)
  },
)
