import { VirtualTime } from '@askee/core/testing'
import { HOUR, MINUTE } from '@askee/core/units'
import { multiaddr } from '@multiformats/multiaddr'
import { expect, it, vi } from 'vitest'
import { MAX_MDNS_QUERY_INTERVAL_MS, MDNS_RESPONSE_RATE, MDNS_SERVICE } from '../src/defaults.ts'
import { MulticastSchedule } from '../src/multicast-schedule.ts'
import { multicastDiscovery } from '../src/patches/mdns.ts'
import { quietLogger } from '../src/quiet-logger.ts'
import { randomNodeId } from './nodes.ts'

/** Passes queries to a node without a socket, and returns the addresses that a neighbor reads from its responses. */
function discover(address: string, queries: number): string[] {
  const peerId = randomNodeId()
  const found: string[] = []
  const components = {
    peerId,
    logger: quietLogger(),
    addressManager: { getAddresses: () => [multiaddr(`${address}/p2p/${peerId}`)] },
    transportManager: { getAddrs: () => [multiaddr(address)] },
  }
  const factory = multicastDiscovery(
    { clock: new VirtualTime(), onMulticast: ({ multiaddrs }) => found.push(...multiaddrs.map(String)) },
    undefined,
  )
  const create = (): Record<'_onMdnsQuery' | '_onMdnsResponse', (packet: object) => void> =>
    factory(components as never) as never
  const [node, neighbor] = [create(), create()]
  Object.assign(node, {
    mdns: { respond: (answers: object[]) => neighbor._onMdnsResponse({ answers, additionals: [] }) },
  })
  for (let i = 0; i < queries; i++) node._onMdnsQuery({ questions: [{ name: MDNS_SERVICE }] })
  return found
}

it('NET-9 mDNS advertises a public IPv4 address', () => {
  expect(discover('/ip4/20.0.0.1/tcp/4001', 1)).toEqual(['/ip4/20.0.0.1/tcp/4001'])
})

it('NET-1 mDNS answers only a few of many queries', () => {
  expect(discover('/ip4/192.168.1.2/tcp/4001', 100)).toHaveLength(MDNS_RESPONSE_RATE.burst)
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
