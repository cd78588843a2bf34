import { VirtualTime } from '@askee/core/testing'
import { multiaddr } from '@multiformats/multiaddr'
import { expect, it } from 'vitest'
import { MDNS_RESPONSE_RATE, MDNS_SERVICE } from '../src/defaults.ts'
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
