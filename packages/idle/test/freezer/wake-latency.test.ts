import { VirtualTime } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { monitorWakeLatency } from '../../src/freezer/process/wake-latency.ts'

describe('wake-up latency', () => {
  it('GOV-6 is reported as the 90th percentile every five seconds, unless tasks are frozen', async () => {
    const time = new VirtualTime()
    let count = 0
    // Every eighth wake-up is delayed.
    const timers = {
      every: time.every.bind(time),
      sleep: time.sleep.bind(time),
      after: (delay: number, callback: () => void) =>
        time.after(delay + (count++ % 8 === 0 ? 20 : 1), callback),
    }
    const reports: number[] = []
    let tasksMayRun = true
    monitorWakeLatency({ clock: time, timers, tasksMayRun: () => tasksMayRun }, (late) => reports.push(late))
    await time.advance(11_000)
    expect(reports).toEqual([20, 20])
    tasksMayRun = false
    await time.advance(20_000)
    expect(reports, 'while all tasks are frozen').toHaveLength(2)
  })

  it('GOV-6 excludes the delay that is normal for the coarse timers on Windows', async () => {
    const time = new VirtualTime()
    const timers = {
      every: time.every.bind(time),
      sleep: time.sleep.bind(time),
      after: (delay: number, callback: () => void) =>
        time.after(Math.ceil(delay / 15.625) * 15.625, callback),
    }
    const reports: number[] = []
    monitorWakeLatency({ clock: time, timers, tasksMayRun: () => true, slack: 16 }, (late) =>
      reports.push(late),
    )
    await time.advance(6000)
    expect(reports).toEqual([0])
  })
})
