import { HOUR, MINUTE, SECOND } from '@askee/core/units'
import { expect, it, onTestFinished } from 'vitest'
import { Cluster, createCampaignSpec } from './support/cluster.ts'
import { honestTask } from './support/function-executor.ts'

const CAMPAIGNS = 8
const TASKS = 6
const REPLICAS = 3
const VOLUNTEERS = 7

it('CMP-14 campaigns that share their volunteers move few leases between them', async () => {
  const cluster = new Cluster()
  onTestFinished(() => cluster.stop())
  const requester = await cluster.requester()
  await cluster.volunteers(VOLUNTEERS, async (request) => {
    await cluster.time.sleep(2 * SECOND + cluster.random.below(4 * SECOND))
    return honestTask(request)
  })
  let assigned = 0
  requester.onEvent(({ type }) => {
    if (type === 'assigned') assigned++
  })
  const resources = { ...createCampaignSpec(0).resources, wallTime: MINUTE }
  const ids = []
  for (let i = 0; i < CAMPAIGNS; i++)
    ids.push(await requester.submit(createCampaignSpec(TASKS, { resources, deadline: HOUR + i })))
  for (const id of ids) await requester.wait(id)
  // Only the last leases move, to the nodes that have run out of work.
  expect(assigned - REPLICAS * CAMPAIGNS * TASKS).toBeLessThanOrEqual(2 * VOLUNTEERS)
})
