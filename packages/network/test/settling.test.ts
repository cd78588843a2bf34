import { seededRandom, VirtualTime } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { MIN_SETTLING_TIME_MS, SIZE_UNKNOWN_TIME_MS } from '../src/defaults.ts'
import { SettlingPeriod } from '../src/settling.ts'

async function connectAfterAnHour(size: number) {
  const clock = new VirtualTime()
  const libp2p = new EventTarget()
  const settling = new SettlingPeriod({
    clock,
    random: seededRandom(1),
    libp2p: libp2p as never,
    countDialable: () => size,
  })
  await clock.advance(3_600_000)
  libp2p.dispatchEvent(new Event('peer:connect'))
  return { clock, settling }
}

describe('the settling period', () => {
  it('NET-7 lasts for minutes from the first connection to a large network', async () => {
    const { clock, settling } = await connectAfterAnHour(21)
    settling.askedForPeers()
    await clock.advance(MIN_SETTLING_TIME_MS - 1)
    expect(settling.isRunning).toBe(true)
    await clock.advance(2 * MIN_SETTLING_TIME_MS + 1)
    expect(settling.isRunning).toBe(false)
  })

  it('NET-7 ends as soon as the network turns out to be small', async () => {
    const { settling } = await connectAfterAnHour(5)
    expect(settling.isRunning).toBe(true)
    settling.askedForPeers()
    expect(settling.isRunning).toBe(false)
  })

  it('NET-7 ends in a small network even if the node never asks for peers', async () => {
    const { clock, settling } = await connectAfterAnHour(9)
    await clock.advance(SIZE_UNKNOWN_TIME_MS)
    expect(settling.isRunning).toBe(false)
  })
})
