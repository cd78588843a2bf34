import type { NodeId } from '@askee/core'
import { describe, expect, it } from 'vitest'
import { CoordinatorDriver } from './support/coordinator-driver.ts'

const AWAY = { type: 'departed', node: 'a' as NodeId, reason: 'disconnected' } as const

describe('an unreplicated task whose trusted node disconnects', () => {
  it.each([
    { what: 'waits for the node while unassigned tasks remain', count: 100, after: 5000, wanted: 1 },
    { what: 'is reassigned when no unassigned tasks remain', count: 2, after: 5000, wanted: 2 },
    {
      what: 'is reassigned once the node is away for longer than the time limit',
      count: 100,
      after: 10_000,
      wanted: 2,
    },
  ])('CMP-5 $what', ({ count, after, wanted }) => {
    const driver = new CoordinatorDriver({ count, adaptive: { secret: 'a secret', provisional: 9 } })
    driver.join('a')
    const leases = driver.assign('a').map(({ lease }) => lease)
    driver.feed(AWAY)
    driver.sweep(after)
    expect(driver.task()).toMatchObject({ wanted: wanted })
    driver.feed({ type: 'returned', node: AWAY.node, leases })
    expect(driver.state.leases.get(leases[0]!)?.away).toBeUndefined()
  })
})
