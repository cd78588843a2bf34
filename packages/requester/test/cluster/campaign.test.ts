import { verifyCommitment, verifyReceipts } from '@askee/compute-protocol/documents'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { CampaignReport } from '../../src/api.ts'
import { Cluster, createCampaignSpec } from './support/cluster.ts'
import { createCheatingTask, honestTask, neverEndingTask } from './support/function-executor.ts'

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

function expectRight(report: CampaignReport, inputs: readonly Uint8Array[]): void {
  expect(report.state).toBe('finished')
  report.tasks.forEach((task, index) => {
    expect(task.state).toBe('accepted')
    expect([...(task.result?.output ?? [])]).toEqual([...(inputs[index] ?? [])].map((b) => (b + 1) & 0xff))
  })
}

describe('a campaign over the mesh', () => {
  it('CMP-3 CMP-6 finishes with correct results and credits all three replicas of each task', async () => {
    const requester = await cluster.requester()
    const workers = await cluster.volunteers(3)
    const spec = createCampaignSpec(20)
    const report = await requester.wait(await requester.submit(spec))
    expectRight(report, spec.inputs)
    expect(report.tasks.every((task) => task.replicas === 3)).toBe(true)
    expect(report.accused).toEqual([])
    for (const { id } of workers) expect(report.credit.get(id)).toBe(80n)
    await cluster
      .eventually(() => workers.map(({ worker }) => worker.status().credit.get(cluster.requesterIdentity.id)))
      .toEqual([80n, 80n, 80n])
    expect(workers.every(({ worker }) => worker.status().leases.length === 0)).toBe(true)
  })

  it('CMP-3 accuses a cheating node with publicly verifiable evidence', async () => {
    const requester = await cluster.requester()
    await cluster.volunteers(4)
    const liar = await cluster.volunteer(createCheatingTask(1))
    const spec = createCampaignSpec(12)
    const report = await requester.wait(await requester.submit(spec))
    expectRight(report, spec.inputs)
    expect(new Set(report.accused.map(({ node }) => node))).toEqual(new Set([liar.id]))
    const { evidence } = report.accused[0]!
    expect(() => verifyCommitment(evidence[0]!, liar.id)).not.toThrow()
    expect(verifyReceipts(evidence[1]!, liar.id).value.node).toBe(liar.id)
    expect(evidence.length).toBe(4)
    expect(report.credit.get(liar.id)).toBeUndefined()
  })

  it('CMP-3 outvotes two colluders with f = 2', async () => {
    const requester = await cluster.requester()
    await cluster.volunteers(5)
    const colluders = [
      await cluster.volunteer(createCheatingTask(9)),
      await cluster.volunteer(createCheatingTask(9)),
    ]
    const spec = createCampaignSpec(10, { f: 2 })
    const report = await requester.wait(await requester.submit(spec))
    expectRight(report, spec.inputs)
    expect(new Set(report.accused.map(({ node }) => node))).toEqual(new Set(colluders.map(({ id }) => id)))
  })

  it('CMP-4 finishes despite a silent worker by using a worker that joins late', async () => {
    const requester = await cluster.requester()
    await cluster.volunteers(2)
    await cluster.volunteer(neverEndingTask)
    const spec = createCampaignSpec(6)
    const id = await requester.submit(spec)
    await cluster.volunteer()
    expectRight(await requester.wait(id), spec.inputs)
  })

  it('CMP-4 reassigns the leases of a disconnected node', async () => {
    const requester = await cluster.requester()
    await cluster.volunteers(3)
    const lost = await cluster.volunteer(neverEndingTask)
    const spec = createCampaignSpec(6)
    const nodesWithLosses = new Set<string>()
    requester.onEvent((event) => {
      if (event.type === 'assigned' && event.node === lost.id) cluster.network.partition([lost.id])
      if (event.type === 'lease-lost') nodesWithLosses.add(event.node)
    })
    expectRight(await requester.wait(await requester.submit(spec)), spec.inputs)
    expect(nodesWithLosses).toEqual(new Set([lost.id]))
  })

  it('CMP-4 ends at its deadline when there are no volunteers', async () => {
    const requester = await cluster.requester()
    const report = await requester.wait(await requester.submit(createCampaignSpec(2, { deadline: 300 })))
    expect(report.state).toBe('expired')
    expect(report.tasks.map(({ reason }) => reason)).toEqual(['the deadline passed', 'the deadline passed'])
  })

  it('CMP-9 transfers large inputs and outputs as blocks', async () => {
    const requester = await cluster.requester()
    await cluster.volunteers(3)
    const spec = createCampaignSpec(0, {
      inputs: [new Uint8Array(100_000).fill(3), new Uint8Array(40_000).fill(4)],
      resources: { fuel: 1_000_000n as never, memoryBytes: 65_536, outputBytes: 200_000, wallTime: 5000 },
    })
    expectRight(await requester.wait(await requester.submit(spec)), spec.inputs)
  })

  it('CMP-2 runs several campaigns concurrently on several workers', async () => {
    const requester = await cluster.requester()
    await cluster.volunteers(4, async (request) => honestTask(request))
    const spec = createCampaignSpec(10)
    const ids = [await requester.submit(spec), await requester.submit(createCampaignSpec(15))]
    for (const id of ids) expect((await requester.wait(id)).state).toBe('finished')
    expect(requester.list().map(({ accepted }) => accepted)).toEqual([15, 10])
  })
})
