import { describe, expect, it } from 'vitest'
import { type CrowdRole, runSharedCrowd } from './support/shared-crowd.ts'

const SEEDS = 16

describe('shared data for a crowd that starts at once', { timeout: 120_000 }, () => {
  it.each([1, 3])('NET-7 leaves the requester only once per seed, if it has %i chunks', async (chunks) => {
    const { copies, unfinished, maxPeers } = await runSharedCrowd({ volunteers: 48, chunks })
    expect(unfinished).toBe(0)
    expect(copies).toBeGreaterThanOrEqual(1)
    expect(copies).toBeLessThanOrEqual(SEEDS)
    expect(maxPeers).toBeLessThan(30)
  })

  it('NET-7 reaches everybody although volunteers lie, withhold, vanish or reach no peer', async () => {
    const roles: CrowdRole[] = ['lying', 'withholding', 'vanishing', 'isolated']
    const roleOf = (arrival: number): CrowdRole => roles[arrival % 12] ?? 'ordinary'
    const { copies, unfinished } = await runSharedCrowd({ volunteers: 48, chunks: 2, roleOf })
    expect(unfinished).toBe(0)
    expect(copies).toBeLessThan(2 * SEEDS)
  })

  it('NET-7 comes from the requester if every source is very slow', async () => {
    const chunks = 40
    const { unfinished, duration } = await runSharedCrowd({
      volunteers: SEEDS + 1,
      chunks,
      roleOf: () => 'slow',
    })
    expect(unfinished).toBe(0)
    // In virtual time. Four sources would need 500 seconds.
    expect(duration).toBeLessThan(400_000)
  })

  it.each(['lying', 'withholding', 'vanishing'] as const)(
    'NET-7 reaches the other volunteers if every seed is %s',
    async (role) => {
      const roleOf = (arrival: number): CrowdRole => (arrival < SEEDS ? role : 'ordinary')
      const { unfinished } = await runSharedCrowd({ volunteers: SEEDS + 3, chunks: 1, roleOf })
      expect(unfinished).toBe(0)
    },
  )
})
