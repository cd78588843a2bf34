import { verifySettlement } from '@askee/compute-protocol/documents'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { Cluster, createCampaignSpec, expectFinished } from './support/cluster.ts'
import { honestTask } from './support/function-executor.ts'

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

it("CMP-6 a worker's credit and signed settlements survive a restart", async () => {
  const journal = 'ledger.db'
  const requester = await cluster.requester()
  const { worker } = await cluster.volunteer(honestTask, { init: { journal } })
  await cluster.volunteers(2)
  const requesterId = cluster.requesterIdentity.id
  await expectFinished(requester, await requester.submit(createCampaignSpec(5)))
  await cluster.eventually(() => worker.status().credit.get(requesterId)).toBe(20n)
  await expectFinished(requester, await requester.submit(createCampaignSpec(5)))
  await cluster.eventually(() => worker.status().credit.get(requesterId)).toBe(40n)
  await worker.stop()
  const ledger = cluster.openLedger(journal)
  expect(ledger.credit()).toEqual(new Map([[requesterId, 40n]]))
  const signed = ledger.documents().flatMap((bytes) => verifySettlement(bytes, requesterId).value.settlements)
  expect(signed.reduce((sum, { credit }) => sum + credit, 0n)).toBe(40n)
  ledger.close()
  const next = await cluster.volunteer(honestTask, { init: { journal } })
  expect(next.worker.status().credit.get(requesterId)).toBe(40n)
})

it("DSH-1 a worker's CPU time per requester survives a restart", async () => {
  const journal = 'ledger.db'
  const requester = await cluster.requester()
  const { worker } = await cluster.volunteer(honestTask, { init: { journal } })
  await cluster.volunteers(2)
  const requesterId = cluster.requesterIdentity.id
  await expectFinished(requester, await requester.submit(createCampaignSpec(5)))
  // The function executor reports 3 ms per task.
  await cluster.eventually(() => worker.status().worked).toEqual(new Map([[requesterId, 15]]))
  await worker.stop()
  const next = await cluster.volunteer(honestTask, { init: { journal } })
  expect(next.worker.status().worked).toEqual(new Map([[requesterId, 15]]))
})
