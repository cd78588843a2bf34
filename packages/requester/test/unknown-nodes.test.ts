import type { NodeId } from '@askee/core'
import { describe, expect, it } from 'vitest'
import { CoordinatorDriver } from './support/coordinator-driver.ts'

const FAMILIAR = ['anna', 'bert', 'carl'] as NodeId[]

/** Assigns tasks to 3 known and 40 unknown nodes. Returns, for each task, how many of its replicas went to unknown nodes. */
function countUnknownNodes(tasks: number): number[] {
  const driver = new CoordinatorDriver({ count: tasks })
  for (const name of FAMILIAR) driver.join(name)
  for (let i = 0; i < 40; i++) driver.join(`stranger ${i}`)
  const familiar = new Set(FAMILIAR)
  const leases = driver
    .feed({ type: 'assign', entropy: 'any', familiar })
    .filter((effect) => effect.type === 'assign')
  return Array.from(
    { length: tasks },
    (_, task) => leases.filter((lease) => lease.task === task && !familiar.has(lease.node)).length,
  )
}

describe('nodes that never computed for this requester', () => {
  it('CMP-3 TRU-5 get at most one replica of a task while known nodes have capacity', () => {
    expect(countUnknownNodes(3)).toEqual([1, 1, 1])
  })

  it('CMP-4 get all replicas of a task when the known nodes are busy', () => {
    const all = countUnknownNodes(12)
    expect(all.slice(0, 3)).toEqual([1, 1, 1])
    expect(all.at(-1)).toBe(3)
  })
})
