import { DAY } from '@askee/core/units'
import { expect, it, onTestFinished } from 'vitest'
import { Cluster, createCampaignSpec } from './support/cluster.ts'

it('STO-3 finishes a campaign after the requester’s clock was years past its deadline', async () => {
  const cluster = new Cluster()
  onTestFinished(() => cluster.stop())
  const { time } = cluster
  let offset = 0
  const guard = { reached: () => time.now(), track: () => new Map() }
  const clock = { now: () => time.now() + offset, monotonic: () => time.monotonic(), guard }
  const requester = await cluster.requester(undefined, { clock })
  const id = await requester.submit(createCampaignSpec(2))
  await time.sleep(1000)
  offset = 1826 * DAY
  await time.sleep(3000)
  offset = 0
  await cluster.volunteers(3)
  expect((await requester.wait(id)).tasks.map(({ state }) => state)).toEqual(['accepted', 'accepted'])
})
