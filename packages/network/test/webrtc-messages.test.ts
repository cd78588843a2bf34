import { expect, it } from 'vitest'
import { joinLengthPrefixes } from '../src/patches/webrtc-messages.ts'
import { quietLogger } from '../src/quiet-logger.ts'

it('NET-8 a WebRTC stream sends a request as one message', async () => {
  const { createStream } = await import(new URL('stream.js', import.meta.resolve('@libp2p/webrtc')).href)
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
