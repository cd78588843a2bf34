import { silentLogger } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import type { Connection, Libp2p, Stream } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import { describe, expect, it, vi } from 'vitest'
import { RELAY_ANSWER_MS, RELAY_PATIENCE_MS } from '../src/defaults.ts'
import { chooseUsed } from '../src/reach/addresses.ts'
import { RelayPaths } from '../src/reach/relay-paths.ts'
import { strangerId } from './nodes.ts'

const NOTICED_MS = RELAY_PATIENCE_MS + RELAY_ANSWER_MS

/** A peer that is reached over two relays. The first one answers pings after `wake`, the other one never. */
function peerOfTwoRelays() {
  const time = new VirtualTime()
  const peer = peerIdFromString(strangerId())
  const overRelay = (host: string) =>
    multiaddr(`/ip4/${host}/tcp/1/p2p/${strangerId()}/p2p-circuit/p2p/${peer}`)
  const [silent, other] = [overRelay('8.1.0.1'), overRelay('8.2.0.1')]
  const connections: Connection[] = []
  const connect = (remoteAddr: Multiaddr) => {
    const connection = { remoteAddr, remotePeer: peer, status: 'open' } as Connection
    connections.push(connection)
    return connection
  }
  const awake = Promise.withResolvers<boolean>()
  const paths = new RelayPaths({
    libp2p: {
      getConnections: () => connections,
      dial: async ([address]: [Multiaddr]) => connect(address),
      peerStore: { get: async () => ({ addresses: [{ multiaddr: silent }, { multiaddr: other }] }) },
    } as unknown as Libp2p,
    choose: chooseUsed,
    timers: time,
    logger: silentLogger,
    answers: async ({ remoteAddr }) =>
      remoteAddr === silent ? awake.promise : new Promise<boolean>(() => {}),
    onOther: () => {},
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

describe('a silent relay', () => {
  it('RTE-3 is left with all its connections to the peer, and is the second choice once it answers again', async () => {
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

  it('RTE-3 is noticed while a stream is opened, and the stream is closed if it opens later', async () => {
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
