import { GIB, MIB } from '@askee/core/units'
import type { Executor } from '@askee/sandbox'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { calculateSlotLimits, countSlots } from '../../../worker/src/limits/slot-count.ts'
import { Cluster, createCampaignSpec } from './support/cluster.ts'
import { SteppingExecutor } from './support/stepping-executor.ts'

describe('the number of slots', () => {
  it.each([
    { cpus: 4, gib: 3.7, percent: 50, task: 1024, slots: 2 },
    { cpus: 4, gib: 3.7, percent: 50, task: 3000, slots: 1 },
    { cpus: 8, gib: 7.6, percent: 50, task: 1024, slots: 4 },
    { cpus: 8, gib: 7.6, percent: 50, task: 2048, slots: 2 },
    { cpus: 8, gib: 7.6, percent: 30, task: 100, slots: 3 },
    { cpus: 50, gib: 64, percent: 14, task: 100, slots: 7 },
    { cpus: 64, gib: 16, percent: 100, task: 100, slots: 64 },
    { cpus: 64, gib: 0.5, percent: 100, task: 100, slots: 2 },
  ])(
    'GOV-8 is $slots with $cpus CPUs and $gib GiB at $percent %, for tasks of $task MiB',
    ({ cpus, gib, percent, task, slots }) => {
      expect(countSlots(calculateSlotLimits(percent, cpus, gib * GIB), task * MIB)).toBe(slots)
    },
  )
})

describe('a volunteer that allows half of its CPUs', () => {
  let cluster: Cluster
  beforeEach(() => {
    cluster = new Cluster()
  })
  afterEach(() => cluster.stop())

  /** Gives a machine more tasks than it has slots. Each stops at step 2 of 3, and takes `bytes` of memory. */
  async function start(processors: number, gib: number) {
    const tasks = new Map<string, { steps: SteppingExecutor; bytes: number; isRunning: boolean }>()
    const executor: Executor = new SteppingExecutor(0)
    executor.execute = async (request) => {
      const key = String(request.input)
      const task = tasks.get(key) ?? {
        steps: new SteppingExecutor(3, { allowed: 2 }),
        bytes: 200 * MIB,
        isRunning: true,
      }
      tasks.set(key, task)
      const execution = await task.steps.execute(request)
      task.isRunning = true
      void execution.outcome.then(() => {
        task.isRunning = false
      })
      return {
        ...execution,
        usage: async () => ({ ...(await execution.usage()), peakMemoryBytes: task.bytes }),
      }
    }
    const { worker } = await cluster.volunteer(undefined, { executor, init: { processors } })
    const { slots, memoryBytes } = calculateSlotLimits(50, processors, gib * GIB)
    worker.setSlots(slots, memoryBytes)
    const requester = await cluster.requester()
    const { resources } = createCampaignSpec(1)
    await requester.submit(
      createCampaignSpec(slots + 1, { f: 0, resources: { ...resources, wallTime: 100_000 } }),
    )
    await cluster.eventually(() => tasks.size).toBe(slots)
    return { worker, tasks: [...tasks.values()] }
  }

  it.each([
    [4, 3.7],
    [8, 7.6],
    [16, 15.5],
    [64, 31],
  ])('GOV-8 keeps half of %i CPUs busy with %d GiB', async (processors, gib) => {
    const { worker, tasks } = await start(processors, gib)
    const tokens = worker.status().leases.map(({ consent }) => consent)
    await cluster.eventually(async () => (await worker.use(tokens)).memoryBytes).toBe(200 * MIB)
    expect(tasks.filter(({ isRunning }) => isRunning)).toHaveLength(processors / 2)
  })

  it('GOV-8 suspends the newest tasks when an old one grows, and resumes them from their checkpoints', async () => {
    const { worker, tasks } = await start(8, 7.6)
    const running = () => tasks.map(({ isRunning }) => isRunning)
    tasks[1]!.bytes = 3800 * MIB
    await cluster.eventually(running).toEqual([true, true, false, false])
    expect(worker.status().slots).toBe(2)
    // The campaign is judged by the task that it completed last.
    for (const task of [tasks[1]!, tasks[0]!]) {
      const { completed } = worker.status()
      task.steps.advanceTo(3)
      await cluster.eventually(() => worker.status().completed).toBe(completed + 1)
    }
    await cluster.eventually(running).toEqual([false, false, true, true])
    expect(tasks.map(({ steps }) => steps.starts)).toEqual([[0], [0], [0, 2], [0, 2]])
    // The two tasks can resume before the next heartbeat raises the number of slots.
    await cluster.eventually(() => worker.status()).toMatchObject({ slots: 4, failed: 0 })
  })
})
