import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { Worker } from '../../../worker/src/api.ts'
import { Cluster, createCampaignSpec } from './support/cluster.ts'
import { honestTask, type TaskFunction } from './support/function-executor.ts'

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

const statesOf = (worker: Worker): string[] => worker.status().leases.map(({ state }) => state)

/** Returns a task function that blocks until `open` is called. */
function gated(): { task: TaskFunction; open: () => void } {
  const gate = Promise.withResolvers<void>()
  return { task: async (request) => gate.promise.then(() => honestTask(request)), open: gate.resolve }
}

describe('a worker that is paused or limited', () => {
  it('GOV-4 drops its tasks at once when paused, and resumes later without a penalty', async () => {
    const requester = await cluster.requester()
    const { task, open } = gated()
    const { worker } = await cluster.volunteer(task)
    const id = await requester.submit(createCampaignSpec(4, { f: 0 }))
    await cluster.eventually(() => statesOf(worker)).toContain('running')
    const [running] = worker.status().leases
    expect(running).toMatchObject({ purpose: 'tests', kind: 'scientific-compute' })
    worker.admit('nothing')
    expect(worker.status()).toMatchObject({ leases: [], failed: 0 })
    open()
    expect(requester.report(id).tasks.every(({ state }) => state !== 'accepted')).toBe(true)
    worker.admit('all')
    expect(await requester.wait(id)).toMatchObject({ state: 'finished', accused: [] })
  })

  it('GOV-3 changes its number of slots without losing running tasks', async () => {
    const requester = await cluster.requester()
    const { task, open } = gated()
    const { worker } = await cluster.volunteer(task)
    const id = await requester.submit(createCampaignSpec(6, { f: 0 }))
    const running = () => statesOf(worker).filter((state) => state === 'running').length
    await cluster.eventually(running).toBe(1)
    worker.setSlots(2)
    expect(worker.status().slots).toBe(2)
    await cluster.eventually(running).toBe(2)
    worker.setSlots(1)
    open()
    expect(await requester.wait(id)).toMatchObject({ state: 'finished', accused: [] })
    expect(worker.status()).toMatchObject({ completed: 6, failed: 0 })
  })

  it('GOV-4 finishes started tasks and drops queued ones when told to start no new work', async () => {
    const requester = await cluster.requester()
    const { task, open } = gated()
    const { worker } = await cluster.volunteer(task)
    const id = await requester.submit(createCampaignSpec(4, { f: 0 }))
    await cluster.eventually(() => statesOf(worker).toSorted()).toEqual(['queued', 'running'])
    worker.admit('begun')
    expect(statesOf(worker)).toEqual(['running'])
    open()
    const accepted = (): number =>
      requester.report(id).tasks.filter(({ state }) => state === 'accepted').length
    await cluster.eventually(accepted).toBe(1)
    expect(worker.status()).toMatchObject({ completed: 1, failed: 0 })
    worker.admit('all')
    expect(await requester.wait(id)).toMatchObject({ state: 'finished' })
  })
})
