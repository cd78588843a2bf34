import { silentLogger } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import type { Connection, Libp2p, Stream } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import { describe, expect, it, vi } from 'vitest'
import { preferRelaysInUse } from '../src/reach/addresses.ts'
import { RELAY_PROBE_DELAY_MS, RELAY_PROBE_TIMEOUT_MS } from '../src/reach/defaults.ts'
import { RelayFailover } from '../src/reach/relay-failover.ts'
import { randomNodeId } from './nodes.ts'

const NOTICED_MS = RELAY_PROBE_DELAY_MS + RELAY_PROBE_TIMEOUT_MS

/** Simulates a peer behind two relays. The first relay answers pings once `wake` is called; the second never does. */
function peerOfTwoRelays() {
  const time = new VirtualTime()
  const peer = peerIdFromString(randomNodeId())
  const overRelay = (host: string) =>
    multiaddr(`/ip4/${host}/tcp/1/p2p/${randomNodeId()}/p2p-circuit/p2p/${peer}`)
  const [silent, other] = [overRelay('8.1.0.1'), overRelay('8.2.0.1')]
  const connections: Connection[] = []
  const connect = (remoteAddr: Multiaddr) => {
    const connection = { remoteAddr, remotePeer: peer, status: 'open' } as Connection
    connections.push(connection)
    return connection
  }
  const awake = Promise.withResolvers<boolean>()
  const paths = new RelayFailover({
    libp2p: {
      getConnections: () => connections,
      dial: async ([address]: [Multiaddr]) => connect(address),
      peerStore: { get: async () => ({ addresses: [{ multiaddr: silent }, { multiaddr: other }] }) },
    } as unknown as Libp2p,
    choose: preferRelaysInUse,
    clock: time,
    timers: time,
    logger: silentLogger,
    ping: async ({ remoteAddr }) => (remoteAddr === silent ? awake.promise : new Promise<boolean>(() => {})),
    onSwitch: () => {},
  })
  return {
    time,
    paths,
    connect,
    silent,
    other,
    best: () => paths.best(peer),
    wake: () => awake.resolve(true),
  }
}

describe('a stalled relay', () => {
  it('RTE-3 is ranked below the other relay, even after it recovers', async () => {
    const { time, paths, connect, silent, other, best, wake } = peerOfTwoRelays()
    const [first] = [connect(silent), connect(silent)]
    const replaced = paths.replaced(first, new AbortController().signal)
    await time.advance(NOTICED_MS)
    await replaced
    expect(best()?.remoteAddr).toBe(other)
    wake()
    await time.advance(1)
    expect(best()?.remoteAddr).toBe(other)
    const back = paths.replaced(best() as Connection, new AbortController().signal)
    await time.advance(NOTICED_MS)
    await back
    expect(best()).toBe(first)
  })

  it('RTE-3 is abandoned for the other relay while a stream is still opening, without leaking that stream', async () => {
    const { time, paths, connect, silent, other, best } = peerOfTwoRelays()
    const opening = Promise.withResolvers<Stream>()
    const stream = paths.unlessReplaced(connect(silent), opening.promise)
    await time.advance(NOTICED_MS)
    expect(best()?.remoteAddr).toBe(other)
    expect(await stream).toBeUndefined()
    const close = vi.fn()
    opening.resolve({ close } as unknown as Stream)
    await time.advance(1)
    expect(close).toHaveBeenCalledOnce()
  })
})
