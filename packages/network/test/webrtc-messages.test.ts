import { once } from 'node:events'
import { silentLogger, systemTimers } from '@askee/core'
import { chooseCaseCount } from '@askee/core/testing'
import type { Stream } from '@libp2p/interface'
import fc from 'fast-check'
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

/** Connects a peer connection of the transport to a bare one on loopback. */
async function connectPair(): Promise<{ victim: PeerConnection; attacker: PeerConnection }> {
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
  victim.onLocalDescription((sdp, type) => attacker.setRemoteDescription(sdp, type))
  attacker.onLocalDescription((sdp, type) => victim.setRemoteDescription(sdp, type))
  // The transport's own method would drop a candidate on loopback.
  attacker.onLocalCandidate((...found) => PeerConnection.prototype.addRemoteCandidate.apply(victim, found))
  const first = attacker.createDataChannel('init')
  // The reference also keeps the garbage collector from closing the channel.
  onTestFinished(() => first.close())
  await new Promise<void>((resolve) => first.onOpen(resolve))
  return { victim, attacker }
}

/** Opens a data channel, and returns its end at `from` and its end at `to`. */
async function openChannel(
  from: PeerConnection,
  to: PeerConnection,
  id: number,
): Promise<[DataChannel, DataChannel]> {
  const accepted = new Promise<DataChannel>((resolve) =>
    to.onDataChannel((channel) => channel.getLabel() === 'test' && resolve(channel)),
  )
  const opened = from.createDataChannel('test', { id })
  await new Promise<void>((resolve) => opened.onOpen(resolve))
  return [opened, await accepted]
}

it.for(['inbound', 'outbound'])('NET-5 an %s WebRTC stream survives any message', async (direction) => {
  const { victim, attacker } = await connectPair()
  const frames = mutationsOf(
    Uint8Array.of(3, 18, 1, 7),
    ...[0, 1, 2, 3].map((flag) => Uint8Array.of(2, 8, flag)),
  )
  const texts = fc.oneof(fc.string(), fc.integer({ min: -9, max: 9 }).map(String))
  const isInbound = direction === 'inbound'
  // The offerer's ids are odd. None is used twice, because the other end may still be closing it.
  let id = isInbound ? 1 : 0
  await expectToSurvive(fc.oneof(frames, texts), chooseCaseCount(40, 400), async (message) => {
    id += 2
    const ends = await (isInbound ? openChannel(attacker, victim, id) : openChannel(victim, attacker, id))
    const [remote, local] = (isInbound ? ends : ends.toReversed()) as typeof ends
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
