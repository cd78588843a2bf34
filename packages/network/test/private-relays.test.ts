import { multiaddr } from '@multiformats/multiaddr'
import { expect, it } from 'vitest'
import { createPrivateRelayFilter } from '../src/reach/private-relays.ts'
import { randomNodeId } from './nodes.ts'

const relay = randomNodeId()
const over = (host: string) => multiaddr(`/ip4/${host}/tcp/1/p2p/${relay}/p2p-circuit`)
const reported = ['127.0.0.1', '10.0.0.1', '172.17.0.1'].map(over)
const byName = [`/dns4/relay.example/tcp/1/p2p/${relay}`]

it('NET-5 drops the private addresses of a relay that the user did not choose, or that has a public one', () => {
  expect(createPrivateRelayFilter([])(reported)).toEqual([])
  expect(createPrivateRelayFilter(byName)([...reported, over('9.9.9.9')]).join()).toBe(`${over('9.9.9.9')}`)
})

it('NET-4 keeps the private address that the user gave for a relay, or else its routable ones', () => {
  expect(createPrivateRelayFilter(byName, (address) => address === reported[1])(reported)).toEqual([
    reported[1],
  ])
  expect(createPrivateRelayFilter(byName)(reported)).toEqual(reported.slice(1))
})
