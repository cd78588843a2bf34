import { DAY, MINUTE } from '@askee/core/units'
import { expect, it } from 'vitest'
import { planNextCheckpoint } from '../src/checkpoints/checkpoint-policy.ts'
import { resolveWorkerInit } from '../src/init.ts'
import { DiskWriteBudget } from '../src/limits/disk-write-budget.ts'

const FUEL_RATE = 3e7

it.each([
  { slots: 1, mb: 60, minutes: 1440 },
  { slots: 8, mb: 60, minutes: 1440 },
  { slots: 16, mb: 500, minutes: 1440 },
  { slots: 8, mb: 500, minutes: 2 },
  { slots: 8, mb: 500, minutes: 30 },
  { slots: 64, mb: 2, minutes: 10 },
])(
  'STO-3 $slots slots with tasks of $mb MB and $minutes minutes write 15 to 50 GB a day',
  ({ slots, mb, minutes }) => {
    const init = resolveWorkerInit({})
    const bytes = mb * 1e6
    let [now, written] = [0, 0]
    const budget = new DiskWriteBudget({ now: () => now, monotonic: () => now }, init.checkpointBytesPerDay)
    const tasks = Array.from({ length: slots }, () => ({ due: 0, cpuTime: 0 }))
    while (now < DAY) {
      const task = tasks.reduce((a, b) => (b.due < a.due ? b : a))
      now = task.due
      const cpuTime = task.cpuTime % (minutes * MINUTE)
      const last = { cpuTime, fuel: BigInt(cpuTime * FUEL_RATE), bytes: cpuTime > 0 ? bytes : 0 }
      written += last.bytes
      budget.spend(last.bytes)
      const { stopAt, period } = planNextCheckpoint(init, last, budget.delay(last.bytes, slots))
      task.cpuTime = Math.ceil(Math.min(Number(stopAt) / FUEL_RATE, cpuTime + period, minutes * MINUTE))
      task.due = now + task.cpuTime - cpuTime
    }
    expect(written).toBeGreaterThan(15e9)
    expect(written).toBeLessThan(50e9)
  },
)
