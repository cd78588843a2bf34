import { silentLogger, systemTimers } from '@askee/core'
import { chooseCaseCount, eventually } from '@askee/core/testing'
import type { Connection, Stream } from '@libp2p/interface'
import { multiaddr } from '@multiformats/multiaddr'
import { describe, expect, it } from 'vitest'
import { expectToSurvive, mutationsOf } from '../../core/test/hostile-input.ts'
import type { Libp2pMeshInit } from '../src/init.ts'
import type { AskeeLibp2pNode, Libp2pNodeComponents } from '../src/libp2p-node.ts'
import { getRelayPeerId, isDirect } from '../src/reach/addresses.ts'
import { MAX_WEBRTC_CONNECTIONS } from '../src/reach/defaults.ts'
import { WebRTCTrafficCounter } from '../src/reach/direct-traffic.ts'
import { webRTCTransport } from '../src/reach/webrtc.ts'
import { randomNodeId } from './nodes.ts'
import { startLibp2pNode } from './started-nodes.ts'

const RELAY = {
  relayServer: 'on',
  listen: ['/ip4/127.0.0.1/tcp/0'],
} as const

const started = (init: Partial<Libp2pMeshInit> = {}, direct?: Libp2pNodeComponents['direct']) =>
  startLibp2pNode(init, { direct })

const addressOf = (relay: AskeeLibp2pNode) => multiaddr(`${relay.getMultiaddrs()[0]}`)
const over = (relay: AskeeLibp2pNode, to: AskeeLibp2pNode, how = '') =>
  multiaddr(`${addressOf(relay)}/p2p-circuit${how}/p2p/${to.peerId}`)
const listenAt = (node: AskeeLibp2pNode, relay: AskeeLibp2pNode) =>
  eventually(async () => {
    await node.services.listening.listen(multiaddr(`${addressOf(relay)}/p2p-circuit`))
    return node.getMultiaddrs().some((address) => getRelayPeerId(address) === `${relay.peerId}`)
  })
/** Dials a node over a relay, with retries because a busy machine can exceed the dial timeout. */
const dialOver = (relay: AskeeLibp2pNode, from: AskeeLibp2pNode, to: AskeeLibp2pNode) =>
  eventually(() => from.dial(over(relay, to)))

/** Returns the stream to the relay that carries a node's relayed connection. */
const circuitOf = (node: AskeeLibp2pNode): Stream =>
  (node.getConnections().find((one) => !isDirect(one)) as unknown as { maConn: { stream: Stream } }).maConn
    .stream

/** A WebRTC offer without a candidate, so that nothing is sent to any address. */
const OFFER = `v=0\no=- 1 0 IN IP4 127.0.0.1\nm=application 9 UDP/DTLS/SCTP webrtc-datachannel\na=mid:0\na=setup:actpass
a=ice-ufrag:abcd\na=ice-pwd:${'a'.repeat(22)}\na=fingerprint:sha-256 ${'AA:'.repeat(31)}AA\na=sctp-port:5000\n`

/** Sends an offer on a new signaling stream, and waits until the peer responds or ends the stream. */
async function sendOffer(
  connection: Connection,
  sdp: Uint8Array,
): Promise<{ stream: Stream; isAnswered: boolean }> {
  const stream = await connection.newStream('/webrtc-signaling/0.0.1')
  if (stream.status === 'reset') return { stream, isAnswered: false }
  const answered = Promise.withResolvers<boolean>()
  stream.addEventListener('message', () => answered.resolve(true), { once: true })
  for (const event of ['close', 'remoteCloseWrite'] as const)
    stream.addEventListener(event, () => answered.resolve(false))
  const varint = (value: number): number[] => [(value & 127) | 128, value >> 7]
  stream.send(Uint8Array.of(...varint(sdp.length + 5), 8, 0, 18, ...varint(sdp.length), ...sdp))
  return { stream, isAnswered: await answered.promise }
}

describe('relayed connections', () => {
  it('RTE-3 classifies a connection as relayed even if its relay is connected by WebRTC', () => {
    const [relay, peer] = [randomNodeId(), randomNodeId()]
    const circuit = `/ip4/8.8.8.8/tcp/1/p2p/${relay}/p2p-circuit`
    const direct = [`/ip4/8.8.8.8/tcp/1/p2p/${peer}`, `/webrtc/p2p/${peer}`, `${circuit}/webrtc/p2p/${peer}`]
    const relayed = [circuit, `${circuit}/p2p/${peer}`, `/webrtc/p2p/${relay}/p2p-circuit/p2p/${peer}`]
    expect([...direct, ...relayed].filter((at) => isDirect({ remoteAddr: multiaddr(at) }))).toEqual(direct)
    const second = randomNodeId()
    expect(getRelayPeerId(multiaddr(`${circuit}/webrtc/p2p/${second}/p2p-circuit/p2p/${peer}`))).toBe(second)
  })

  it('NET-1 RTE-3 leaves no dead connection behind after the dialer abandons a WebRTC attempt', async ({
    skip,
  }) => {
    // Private candidates are neither sent nor accepted, and nobody answers STUN: the attempt cannot succeed.
    const transport = () =>
      webRTCTransport(() => [], new WebRTCTrafficCounter(), { logger: silentLogger, timers: systemTimers })
    const [one, other] = [await transport(), await transport()]
    if (one === undefined) skip('no WebRTC on this system')
    const [relay, dialer, dialed] = [await started(RELAY), await started({}, one), await started({}, other)]
    await listenAt(dialed, relay)
    await dialOver(relay, dialer, dialed)
    const giveUp = new AbortController()
    const attempt = () =>
      dialer.dial(over(relay, dialed, '/webrtc'), {
        signal: giveUp.signal,
        onProgress: ({ type }: { type: string }) => type === 'webrtc:read-ice-candidates' && giveUp.abort(),
      })
    await eventually(() =>
      attempt().then(
        () => false,
        () => giveUp.signal.aborted,
      ),
    )
    const connections = () => dialed.getConnections(dialer.peerId)
    const streams = () =>
      [...dialer.getConnections(), ...connections()].flatMap((connection) => connection.streams)
    await eventually(() => !streams().some(({ protocol }) => protocol.includes('webrtc')))
    // One more round trip: the other side has then handled the end of the signaling.
    await dialer
      .getConnections(dialed.peerId)[0]
      ?.newStream('/ipfs/ping/1.0.0', { runOnLimitedConnection: true })
    expect(new Set(connections().map(isDirect))).toEqual(new Set([false]))
  })

  it('NET-5 a connection can be aborted while its peer keeps it half closed', async () => {
    const [relay, dialer, dialed] = [await started(RELAY), await started(), await started()]
    await listenAt(dialed, relay)
    await dialOver(relay, dialer, dialed)
    await eventually(() => dialed.getConnections(dialer.peerId).length > 0)
    const [connection] = dialed.getConnections(dialer.peerId)
    for (const [node, peer] of [
      [dialed, dialer],
      [dialer, dialed],
    ] as const)
      await eventually(async () => (await node.peerStore.get(peer.peerId)).protocols.length > 3)
    await eventually(() => connection?.streams.length === 0)
    // A stream closes only when its peer has read everything.
    circuitOf(dialed).close = () => new Promise(() => {})
    await circuitOf(dialer).close()
    await eventually(() => connection?.status === 'closing')
    connection?.abort(new Error('evicted'))
    expect(connection?.status).toBe('aborted')
  })

  it('NET-5 a node still answers after any WebRTC offer', async () => {
    const transport = await webRTCTransport(() => [], new WebRTCTrafficCounter(), {
      logger: silentLogger,
      timers: systemTimers,
    })
    const [dialed, dialer] = [await started({ listen: RELAY.listen }, transport), await started()]
    const connection = await dialer.dial(addressOf(dialed))
    const offers = mutationsOf(
      OFFER,
      OFFER.replace('mid:0', 'mid:unspec'),
      `${OFFER}m=video 9 RTP/AVP 96\na=mid:1\n`,
    )
    let answers = 0
    await expectToSurvive(offers, chooseCaseCount(40, 1000), async (sdp) => {
      const { stream, isAnswered } = await sendOffer(connection, sdp)
      answers += Number(isAnswered)
      stream.abort(new Error('done'))
      await eventually(() => dialer.services.ping.ping(dialed.peerId))
    })
    expect(answers).toBeGreaterThan(0)
  })

  it('NET-8 a node refuses a WebRTC offer at its limit, until a dialer abandons an attempt', async ({
    skip,
  }) => {
    const traffic = new WebRTCTrafficCounter()
    const transport = await webRTCTransport(() => [], traffic, { logger: silentLogger, timers: systemTimers })
    if (transport === undefined) skip('no WebRTC on this system')
    const [dialed, dialer] = [await started({ listen: RELAY.listen }, transport), await started()]
    const connection = await dialer.dial(addressOf(dialed))
    const offer = () => sendOffer(connection, Buffer.from(OFFER))
    for (let i = 1; i < MAX_WEBRTC_CONNECTIONS; i++)
      traffic.begin({ bytesSent: () => 0, bytesReceived: () => 0 })

    const [last, refused] = [await offer(), await offer()]
    expect([last.isAnswered, refused.isAnswered, refused.stream.status]).toEqual([true, false, 'reset'])

    last.stream.abort(new Error('abandoned'))
    await eventually(() => dialer.services.ping.ping(dialed.peerId))
    expect((await offer()).isAnswered).toBe(true)
  })

  it('NET-8 a dial that the relay refuses leaves no WebRTC connection open', async ({ skip }) => {
    const traffic = new WebRTCTrafficCounter()
    const transport = await webRTCTransport(() => [], traffic, { logger: silentLogger, timers: systemTimers })
    if (transport === undefined) skip('no WebRTC on this system')
    const [relay, dialer, absent] = [await started(RELAY), await started({}, transport), await started()]
    await expect(dialer.dial(over(relay, absent, '/webrtc'))).rejects.toThrow()
    expect(traffic.open).toBe(0)
  })

  it.for(['dialer', 'dialed'])(
    'NET-8 a relay slows the %s while the other end does not read',
    async (role) => {
      const [relay, dialer, dialed] = [await started(RELAY), await started(), await started()]
      await listenAt(dialed, relay)
      await dialOver(relay, dialer, dialed)
      await eventually(() => dialed.getConnections(dialer.peerId).length > 0)
      const [sender, receiver] = role === 'dialer' ? [dialer, dialed] : [dialed, dialer]
      const [source, sink] = [circuitOf(sender), circuitOf(receiver)]
      // The test takes over the circuit, so that the windows of the connection inside it set no limit.
      let received = 0
      const count = (event: Event): void => {
        received += (event as Event & { data?: Uint8Array }).data?.byteLength ?? 0
      }
      Object.assign(sink, { dispatchEvent: count, maxReadBufferLength: Number.POSITIVE_INFINITY }).pause()
      const bytes = 32 * 1024 * 1024
      source.send(new Uint8Array(bytes))
      let unsent: number
      do {
        unsent = source.writeBufferLength
        for (const node of [sender, receiver, sender]) await node.services.ping.ping(relay.peerId)
      } while (source.writeBufferLength < unsent)
      expect(bytes - unsent - sink.readBufferLength).toBeLessThan(bytes / 4)
      sink.resume()
      await eventually(() => received >= bytes)
      Reflect.deleteProperty(sink, 'dispatchEvent')
    },
  )

  it('RTE-3 a relay that has both a direct and a relayed connection to a peer forwards over the direct one', async () => {
    const [relay, other, dialer, dialed] = [
      await started(RELAY),
      await started(RELAY),
      await started(),
      await started(),
    ]
    for (const node of [dialer, dialed]) {
      await listenAt(node, other)
      await dialOver(other, relay, node)
      await listenAt(node, relay)
      expect(relay.getConnections(node.peerId).map(isDirect).join()).toMatch(/^false.*true$/)
    }
    await dialOver(relay, dialer, dialed)
    const carrying = relay
      .getConnections(dialed.peerId)
      .filter(({ streams }) => streams.some(({ protocol }) => protocol.endsWith('/stop')))
    expect(new Set(carrying.map(isDirect))).toEqual(new Set([true]))
  })
})
