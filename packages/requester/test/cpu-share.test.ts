import type { CampaignId } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { refereeCpusOf } from '../src/init.ts'
import { CpuShare } from '../src/referee/cpu-share.ts'

/** A run's name is its job's letter and its task's digit. Every task has a memory limit of 10. */
function createShare(cpus: number, memoryBytes: number, peakMemoryBytes = 1) {
  const time = new VirtualTime()
  const share = new CpuShare(time, cpus, memoryBytes)
  const active = new Set<string>()
  const aborts = new Map<string, AbortController>()
  const start = async (...names: string[]): Promise<void> => {
    for (const name of names) {
      const abort = new AbortController()
      const { signal } = abort
      aborts.set(name, abort)
      const request = { campaign: name[0] as CampaignId, task: Number(name[1]), memoryBytes: 10, signal }
      const run = share.use(request, async (attach) => {
        active.add(name)
        attach({
          freeze: async () => void active.delete(name),
          thaw: async () => void active.add(name),
          usage: async () => ({ cpuTime: 0, wallTime: 0, frozenTime: 0, peakMemoryBytes }),
        })
        await new Promise((resolve) => signal.addEventListener('abort', resolve))
        active.delete(name)
      })
      run.catch(() => undefined)
      await time.advance(1)
    }
  }
  const end = (name: string) => {
    aborts.get(name)?.abort()
    return time.advance(1)
  }
  return { time, share, start, end, running: () => [...active].sort().join(' ') }
}

describe("the referee's share of the computer", () => {
  it('CMP-22 is half of the CPUs, but two where there are two', () => {
    expect([1, 2, 4, 7, 16].map(refereeCpusOf)).toEqual([1, 2, 2, 3, 8])
  })

  it("CMP-22 freezes a job's second run while another job has its first", async () => {
    const { share, start, end, running } = createShare(2, 100)
    await start('a1', 'a2', 'a3')
    expect(running()).toBe('a1 a2')
    await start('b1')
    expect(running()).toBe('a1 b1')
    expect([1, 2, 3].map((task) => share.isQueued('a' as CampaignId, task))).toEqual([false, true, true])
    await end('b1')
    expect(running()).toBe('a1 a2')
  })

  it('CMP-22 gives jobs equal turns, and the newest the first', async () => {
    const { time, start, running } = createShare(1, 100)
    await start('a1', 'b1', 'c1')
    for (const expected of ['c1', 'b1', 'a1', 'c1']) {
      expect(running()).toBe(expected)
      await time.advance(10_000)
    }
  })

  it.each([
    [25, 'a1 a2', 'a1 b1'],
    [8, 'a1', 'b1'],
  ])('CMP-22 runs only what fits into a memory of %i, but always one task', async (memory, alone, shared) => {
    const { share, start, running } = createShare(8, memory)
    await start('a1', 'a2', 'a3')
    expect([running(), share.slotsFor(10)]).toEqual([alone, alone.split(' ').length])
    await start('b1')
    expect(running()).toBe(shared)
  })

  it('CMP-22 starts no run while others really fill the memory, and drops one that is aborted meanwhile', async () => {
    const { time, start, end, running } = createShare(8, 8, 10)
    await start('a1', 'b1', 'c1')
    await time.advance(60_000)
    expect(running()).toBe('a1')
    await end('c1')
    await end('a1')
    expect(running()).toBe('b1')
  })
})
