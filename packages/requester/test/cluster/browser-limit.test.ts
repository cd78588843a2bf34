import { it, onTestFinished } from 'vitest'
import { Cluster, createCampaignSpec } from './support/cluster.ts'
import { createFunctionExecutor } from './support/function-executor.ts'

it.each([
  ['browser', 'fault/browser-limit'],
  ['portable', 'fault/engine'],
])('WSM-1 an engine fault of the %s executor reaches the requester as %s', async (name, code) => {
  const cluster = new Cluster()
  onTestFinished(() => cluster.stop())
  const failing = createFunctionExecutor(() => Promise.reject(new Error('too much recursion')))
  const executor = { ...failing, describe: () => ({ ...failing.describe(), name }) }
  const requester = await cluster.requester()
  await cluster.volunteer(undefined, { executor })
  await requester.submit(createCampaignSpec(1, { f: 0 }))
  await cluster.eventually(() => requester.list()[0]?.failure?.code).toBe(code)
})
