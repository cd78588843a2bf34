import { describe, expect, it } from 'vitest'
import type { Requester } from '../../src/api.ts'
import { Cluster, createCampaignSpec } from './support/cluster.ts'
import { honestTask, type TaskFunction } from './support/function-executor.ts'

const MINUTE = 60_000

function reasonsOfLosses(requester: Requester): string[] {
  const reasons: string[] = []
  requester.onEvent((event) => {
    if (event.type === 'lease-lost') reasons.push(event.reason)
  })
  return reasons
}

describe('a volunteer who uses the computer', () => {
  it('GOV-5 CMP-4 keeps a task while it is frozen, and is not penalized', async ({ onTestFinished }) => {
    const cluster = new Cluster()
    onTestFinished(() => cluster.stop())
    const requester = await cluster.requester()
    const gate = Promise.withResolvers<void>()
    const task: TaskFunction = async (request) => {
      await gate.promise
      return honestTask(request)
    }
    const { worker } = await cluster.volunteer(task)
    const lost = reasonsOfLosses(requester)
    const id = await requester.submit(createCampaignSpec(1, { f: 0 }))
    await cluster.eventually(() => worker.status().leases.map(({ state }) => state)).toEqual(['running'])
    worker.admit('frozen')
    await cluster.eventually(() => lost).toEqual(['frozen'])
    // Longer than the task's time limit and its lease.
    await cluster.time.sleep(MINUTE)
    expect(lost).toEqual(['frozen'])
    expect(worker.status()).toMatchObject({ leases: [{ state: 'running' }], failed: 0 })
    worker.admit('all')
    gate.resolve()
    const { tasks, accused } = await requester.wait(id)
    expect(tasks).toMatchObject([{ state: 'accepted', replicas: 1 }])
    expect(accused).toEqual([])
  })
})
