import { VirtualTime } from '@askee/core/testing'
import { DAY } from '@askee/core/units'
import { expect, it } from 'vitest'
import { WebRTCTrafficCounter } from '../src/reach/direct-traffic.ts'

it('NET-7 a WebRTC connection counts as traffic while it is open, even without payload', async () => {
  const time = new VirtualTime()
  const traffic = new WebRTCTrafficCounter(time)
  const connection = { bytesSent: () => 0, bytesReceived: () => 0 }
  traffic.begin(connection)
  await time.advance(DAY)
  const idle = traffic.bytes()
  expect(idle).toBeGreaterThan(10e6)
  traffic.end(connection)
  await time.advance(DAY)
  expect(traffic.bytes()).toBe(idle)
  traffic.addChannel()
  expect(traffic.bytes()).toBeGreaterThan(idle)
})
