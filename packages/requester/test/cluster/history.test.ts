import { expect, it, onTestFinished } from 'vitest'
import { Cluster, createCampaignSpec, expectFinished } from './support/cluster.ts'
import { createCheatingTask, createFunctionExecutor, honestTask } from './support/function-executor.ts'

it('CMP-22 records the run of the referee that exposes a wrong answer', async () => {
  const cluster = new Cluster()
  onTestFinished(() => cluster.stop())
  const requester = await cluster.requester('journal', { checkExecutor: createFunctionExecutor(honestTask) })
  await cluster.volunteers(2)
  const liar = await cluster.volunteer(createCheatingTask(1))
  await expectFinished(
    requester,
    await requester.submit(createCampaignSpec(1, { assurance: 'strict', referee: true })),
  )

  const { events } = requester.history.story(requester.list()[0]!, 0)
  const typesOf = (node: string | null) => events.filter((one) => one.node === node).map(({ type }) => type)
  expect(typesOf(null)).toEqual(['referee-requested', 'audit', 'refereed', 'accepted'])
  expect(typesOf(liar.id)).toEqual(expect.arrayContaining(['answered', 'rejected', 'accused']))
  expect(events.filter(({ isOngoing }) => isOngoing)).toEqual([])
  expect(requester.history.timeline(requester.list(), { offset: 0, limit: 1 }).referee).toMatchObject([
    { activity: 'audit' },
  ])
})
