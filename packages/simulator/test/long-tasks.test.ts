import type { CampaignId } from '@askee/core'
import { describe, expect, it } from 'vitest'
import { simulateMesh } from '../src/index.ts'
import { DonatedTimeTracker, type LongTasksInit } from '../src/shared/long-tasks.ts'

const HOUR = 3_600_000

function simulate(f: number, longTasks: LongTasksInit) {
  return simulateMesh({
    nodes: 6,
    faulty: 0,
    faults: [],
    f,
    assurance: 'strict',
    seed: 1,
    span: HOUR,
    longTasks,
  })
}

describe('a virtual mesh with long tasks, whose volunteers come and go', () => {
  it.for([0, 1])('SIM-2 WSM-5 loses less than 10 % of the donated time on 8-hour tasks with f = %i', (f) => {
    const { tasks, accepted, honestAccused, donated } = simulate(f, {
      cpuTime: 8 * HOUR,
      checkpoints: 'on',
    })
    expect({ tasks, accepted, honestAccused }).toEqual({ tasks: 6, accepted: 6, honestAccused: 0 })
    expect(donated?.hours).toBeGreaterThan(6 * 4 * (f + 1))
    expect(donated?.lostPercent).toBeLessThan(10)
  })

  it('SIM-2 loses over 20 % of the donated time without checkpoints, even with 2-hour tasks', () => {
    expect(simulate(0, { cpuTime: 2 * HOUR, checkpoints: 'off' }).donated?.lostPercent).toBeGreaterThan(20)
  })

  it('SIM-2 counts work beyond the requested replicas as lost', () => {
    const time = new DonatedTimeTracker()
    time.computed('c' as CampaignId, 0, { from: 0, to: 60, cpuTime: 60 })
    time.computed('c' as CampaignId, 0, { from: 40, to: 100, cpuTime: 60 })
    expect([time.totals(1), time.totals(2).lost]).toEqual([{ donated: 120, lost: 20 }, 0])
  })
})
