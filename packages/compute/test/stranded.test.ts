import { AskeeError } from '@askee/core'
import { expect, it, onTestFinished } from 'vitest'
import { Cluster, createCampaignSpec, expectFinished } from './support/cluster.ts'
import { createFunctionExecutor, honestTask } from './support/function-executor.ts'

it('NET-8 a campaign reports a task at which its only volunteer has used up its attempts', async () => {
  const cluster = new Cluster()
  onTestFinished(() => cluster.stop())
  const requester = await cluster.requester(':memory:')
  const execute = () => Promise.reject(new AskeeError('mesh/timeout', 'the line is too slow'))
  await cluster.volunteer(honestTask, { executor: { ...createFunctionExecutor(honestTask), execute } })
  const id = await requester.submit(createCampaignSpec(1, { f: 0, deadline: 3_600_000 }))
  const summary = () => requester.list()[0]
  while (summary()?.state === 'running' && !summary()?.stranded) await cluster.time.sleep(1000)
  expect(summary()).toMatchObject({ stranded: 1, volunteers: { ready: 1 } })
  await cluster.volunteer()
  await expectFinished(requester, id)
  expect(summary()?.stranded).toBeUndefined()
})
