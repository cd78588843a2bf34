import { VirtualTime } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { TieredCache } from '../src/cache.ts'

const HOUR = 3_600_000

describe('the tiered cache', () => {
  it('PER-4 serves each lookup from the hot, warm or cold tier according to its last use', async () => {
    const time = new VirtualTime()
    const cache = new TieredCache<number, string>(time, (key) =>
      key < 2000 ? `from disk ${key}` : undefined,
    )
    expect(cache.get(5000)).toBeUndefined()
    for (let key = 0; key < 150; key += 1) cache.get(key)
    expect(cache.use()).toEqual({ hot: 0, warm: 0, cold: 150 })
    cache.get(149)
    cache.get(0)
    expect(cache.use()).toEqual({ hot: 1, warm: 1, cold: 150 })
    cache.get(0)
    expect(cache.use()).toMatchObject({ hot: 2 })
    await time.advance(2 * HOUR)
    // After two hours a hot entry counts as warm, and the hit promotes it again.
    cache.get(149)
    cache.get(149)
    expect(cache.use()).toEqual({ hot: 3, warm: 2, cold: 150 })
    await time.advance(25 * HOUR)
    cache.get(149)
    expect(cache.use()).toEqual({ hot: 3, warm: 2, cold: 151 })
    for (let key = 0; key < 1200; key += 1) cache.get(key)
    // The last 1,100 entries are in memory.
    cache.get(100)
    expect(cache.use().cold).toBe(151 + 1199)
    cache.get(99)
    expect(cache.use().cold).toBe(151 + 1200)
  })
})
