import { VirtualTime } from '@askee/core/testing'
import { expect, it } from 'vitest'
import { SctpAckPolicy } from '../src/reach/sctp-acks.ts'

it('NET-8 WebRTC acknowledges each packet at once only while a slow handshake runs', async () => {
  const time = new VirtualTime()
  let delay: number | undefined
  const policy = new SctpAckPolicy(time, ({ delayedSackTime }) => (delay = delayedSackTime))
  const [near, far, farther] = [{}, {}, {}]
  policy.beginHandshake(near)
  await time.advance(150)
  policy.endHandshake(near)
  await time.advance(1000)
  expect(delay).toBeUndefined()
  for (const connection of [far, farther]) policy.beginHandshake(connection)
  await time.advance(250)
  policy.endHandshake(far)
  expect(delay).toBe(0)
  policy.endHandshake(farther)
  expect(delay).toBeUndefined()
})
