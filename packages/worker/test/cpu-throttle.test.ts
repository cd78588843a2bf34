import { VirtualTime } from '@askee/core/testing'
import type { RunningTaskHandle } from '@askee/sandbox'
import { describe, expect, it } from 'vitest'
import { CpuThrottle } from '../src/limits/cpu-throttle.ts'

/** A task that keeps one CPU busy whenever it is not frozen. */
class Busy implements RunningTaskHandle {
  readonly outcome = new Promise<never>(() => {})
  readonly #time: VirtualTime
  #used = 0
  #since: number | null

  constructor(time: VirtualTime) {
    this.#time = time
    this.#since = time.now()
  }

  get used(): number {
    return this.#used + (this.#since === null ? 0 : this.#time.now() - this.#since)
  }

  async freeze(): Promise<void> {
    this.#used = this.used
    this.#since = null
  }

  async thaw(): Promise<void> {
    this.#since ??= this.#time.now()
  }

  async usage() {
    return { cpuTime: this.used, wallTime: 0, frozenTime: 0, peakMemoryBytes: 0 }
  }

  async kill(): Promise<void> {}
  async checkpoint(): Promise<void> {}
}

const giveUp = (error: unknown): never => {
  throw error
}

describe('the CPU limit of all tasks together', () => {
  it.each([
    { processors: 0.5, tasks: 1 },
    { processors: 0.5, tasks: 2 },
    { processors: 1, tasks: 2 },
    { processors: 0.04, tasks: 1 },
    { processors: 1.5, tasks: 4 },
  ])('GOV-7 GOV-3 limits $tasks tasks to $processors CPUs on average', async ({ processors, tasks }) => {
    const time = new VirtualTime()
    const throttle = new CpuThrottle({ clock: time, timers: time })
    throttle.limit(processors)
    const all = Array.from({ length: tasks }, () => new Busy(time))
    for (const task of all) throttle.add('a', task, giveUp)
    await time.advance(10_000)
    const used = all.reduce((sum, task) => sum + task.used, 0) / 10_000
    expect(Math.abs(used - Math.min(processors, tasks))).toBeLessThan(0.04)
  })

  it('GOV-7 holds for short tasks that end between two samples, even after an idle period', async () => {
    const time = new VirtualTime()
    const throttle = new CpuThrottle({ clock: time, timers: time })
    throttle.limit(0.25)
    let used = 0
    await time.advance(60_000)
    for (let round = 0; round < 400; round++) {
      const task = new Busy(time)
      const over = throttle.add('a', task, giveUp)
      await time.advance(20)
      over()
      // Like a process that has exited.
      await task.freeze()
      used += task.used
      await time.advance(5)
    }
    expect(used / 10_000).toBeLessThan(0.29)
    expect(used / 10_000).toBeGreaterThan(0.2)
  })

  it('GOV-5 keeps tasks frozen for as long as a freeze is requested', async () => {
    const time = new VirtualTime()
    const throttle = new CpuThrottle({ clock: time, timers: time })
    const task = new Busy(time)
    throttle.add('a', task, giveUp)
    throttle.limit(0.5)
    throttle.setFrozen(true)
    await time.advance(5000)
    expect(task.used).toBe(0)
    throttle.setFrozen(false)
    throttle.limit(Number.POSITIVE_INFINITY)
    await time.advance(1000)
    expect(task.used).toBe(1000)
  })

  it('GOV-5 gives up on an unfreezable task when a freeze is requested, but not when the task only exceeds the limit', async () => {
    const time = new VirtualTime()
    const throttle = new CpuThrottle({ clock: time, timers: time })
    const task = new Busy(time)
    task.freeze = () => Promise.reject(new Error('not on this system'))
    const givenUp: unknown[] = []
    throttle.add('a', task, (error) => givenUp.push(error))
    throttle.limit(0.5)
    await time.advance(1000)
    expect(givenUp).toEqual([])
    throttle.setFrozen(true)
    await time.advance(10)
    expect(givenUp).toHaveLength(1)
  })
})
