import { once } from 'node:events'
import { silentLogger, systemTimers } from '@askee/core'
import { chooseCaseCount } from '@askee/core/testing'
import type { Stream } from '@libp2p/interface'
import * as fc from 'fast-check'
import { type DataChannel, PeerConnection } from 'node-datachannel'
import { RTCDataChannel } from 'node-datachannel/polyfill'
import { expect, it, onTestFinished } from 'vitest'
import { expectToSurvive, mutationsOf } from '../../core/test/hostile-input.ts'
import { joinLengthPrefixes } from '../src/patches/webrtc-messages.ts'
import { quietLogger } from '../src/quiet-logger.ts'
import { WebRTCTrafficCounter } from '../src/reach/direct-traffic.ts'
import { webRTCTransport } from '../src/reach/webrtc.ts'

const { createStream } = await import(new URL('stream.js', import.meta.resolve('@libp2p/webrtc')).href)

it('NET-8 a WebRTC stream sends a request as one message', () => {
  const sent: Uint8Array[] = []
  const channel = {
    id: 1,
    readyState: 'open',
    bufferedAmount: 0,
    send: (bytes: Uint8Array) => sent.push(bytes),
  }
  const stream = createStream({ channel, direction: 'outbound', log: quietLogger().forComponent('test') })
  stream.send(Uint8Array.of(1, 2, 3))
  const separate = sent.splice(0)
  joinLengthPrefixes(stream)
  stream.send(Uint8Array.of(1, 2, 3))
  expect(separate).toHaveLength(2)
  expect(sent.map((bytes) => Buffer.from(bytes))).toEqual([Buffer.concat(separate)])
})

type Pair = Record<'victim' | 'attacker', PeerConnection>
type Description = Parameters<PeerConnection['setRemoteDescription']>
type Candidate = Parameters<PeerConnection['addRemoteCandidate']>

/** Connects a peer connection of the transport to a bare one on loopback. */
async function connectPair(): Promise<Pair> {
  const create = await webRTCTransport(() => [], new WebRTCTrafficCounter(), {
    logger: silentLogger,
    timers: systemTimers,
  })
  const transport = create?.({ logger: quietLogger(), upgrader: {} } as never) as unknown as {
    init: { rtcConfiguration(): Promise<{ peerConnection: PeerConnection }> }
  }
  const victim = (await transport.init.rtcConfiguration()).peerConnection
  const attacker = new PeerConnection('attacker', { iceServers: [], bindAddress: '127.0.0.1' })
  onTestFinished(() => {
    for (const end of [victim, attacker]) end.close()
  })
  const offer = new Promise<Description>((resolve) => attacker.onLocalDescription((...sdp) => resolve(sdp)))
  const answer = new Promise<Description>((resolve) => victim.onLocalDescription((...sdp) => resolve(sdp)))
  const candidate = new Promise<Candidate>((resolve) => attacker.onLocalCandidate((...one) => resolve(one)))
  const first = attacker.createDataChannel('init')
  // The reference also keeps the garbage collector from closing the channel.
  onTestFinished(() => first.close())
  victim.setRemoteDescription(...(await offer))
  attacker.setRemoteDescription(...(await answer))
  // The candidate comes last, because libdatachannel fails a DTLS handshake that overtakes `setRemoteDescription`.
  // The transport's own method would drop a candidate on loopback.
  PeerConnection.prototype.addRemoteCandidate.apply(victim, await candidate)
  await waitUntilOpen(first)
  return { victim, attacker }
}

function waitUntilOpen(channel: DataChannel): Promise<DataChannel> {
  return new Promise((resolve, reject) => {
    channel.onOpen(() => resolve(channel))
    channel.onClosed(() => reject(new Error('the data channel closed before it opened')))
  })
}

/** Opens a data channel, and returns the victim's end and the attacker's. */
function openChannel({ victim, attacker }: Pair, direction: string, id: number) {
  // Right after connecting, libdatachannel may announce a channel twice, which closes it. A negotiated one is not announced.
  const negotiated = direction === 'outbound'
  const create = (end: PeerConnection) => waitUntilOpen(end.createDataChannel('test', { id, negotiated }))
  const local = negotiated
    ? create(victim)
    : new Promise<DataChannel>((resolve) =>
        victim.onDataChannel((channel) => channel.getLabel() === 'test' && resolve(channel)),
      )
  return Promise.all([local, create(attacker)])
}

it.for(['inbound', 'outbound'])('NET-5 an %s WebRTC stream survives any message', async (direction) => {
  const pair = await connectPair()
  const frames = mutationsOf(
    Uint8Array.of(3, 18, 1, 7),
    ...[0, 1, 2, 3].map((flag) => Uint8Array.of(2, 8, flag)),
  )
  const texts = fc.oneof(fc.string(), fc.integer({ min: -9, max: 9 }).map(String))
  // The offerer's ids are odd. None is used twice, because the other end may still be closing it.
  let id = 1
  await expectToSurvive(fc.oneof(frames, texts), chooseCaseCount(40, 400), async (message) => {
    id += 2
    const [local, remote] = await openChannel(pair, direction, id)
    const channel = new RTCDataChannel(local)
    const stream: Stream = createStream({ channel, direction, log: quietLogger().forComponent('test') })
    const isText = typeof message === 'string'
    const received = isText ? once(stream as never, 'message') : once(channel, 'message')
    if (isText) remote.sendMessage(message)
    remote.sendMessageBinary(isText || message.length === 0 ? Uint8Array.of(3, 18, 1, 7) : message)
    await received
    stream.abort(new Error('done'))
  })
})
