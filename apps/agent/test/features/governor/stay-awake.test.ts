import { VirtualTime } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { createRecentWorkDetector } from '../../../src/features/governor/stay-awake.ts'

describe('staying awake', () => {
  it('GOV-8 bridges the gap between two tasks, and ends a minute after the last', async () => {
    const time = new VirtualTime()
    const status = { completed: 0, leases: [{ state: 'queued' }] }
    const hasRecentWork = createRecentWorkDetector(time, () => status)
    expect(hasRecentWork()).toBe(false)
    status.leases = [{ state: 'running' }]
    expect(hasRecentWork()).toBe(true)
    status.leases = [{ state: 'committed' }]
    await time.advance(59_000)
    expect(hasRecentWork()).toBe(true)
    await time.advance(1000)
    expect(hasRecentWork()).toBe(false)
    status.completed++
    expect(hasRecentWork()).toBe(true)
  })
})
