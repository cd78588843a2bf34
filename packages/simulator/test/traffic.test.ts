import { encode } from '@askee/core'
import { describe, expect, it } from 'vitest'
import { messageSizeInBytes } from '../src/light/traffic.ts'
import { computeAverageTraffic } from '../src/shared/node-traffic.ts'

const lease = 'a'.repeat(32)
const campaign = 'c'.repeat(64)

describe('traffic accounting in a virtual mesh', () => {
  it.each([1, 7, 20])('SIM-2 counts a heartbeat with %d leases at its real encoded size', (count) => {
    const leases = Array<never>(count).fill(lease as never)
    const { byteLength } = encode({ v: 1, campaigns: [{ campaign, leases }] })
    expect(messageSizeInBytes({ type: 'heartbeat', campaign: campaign as never, leases })).toBe(byteLength)
  })

  it('SIM-2 averages the message traffic over nodes and tasks', () => {
    expect(messageSizeInBytes({ type: 'hello' })).toBe(0)
    expect(computeAverageTraffic({ messages: 40, bytes: 8000 }, 4, 2)).toEqual({
      messages: 10,
      bytes: 2000,
      bytesPerTask: 4000,
    })
  })
})
