import { afterEach, beforeEach, expect, it } from 'vitest'
import { Cluster, createCampaignSpec } from './support/cluster.ts'
import { createFunctionExecutor, honestTask, type TaskFunction } from './support/function-executor.ts'

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

const crashes: TaskFunction = () => {
  throw new Error('crash')
}

/** Runs one task whose only volunteer reports a crash. Returns the task's report and the number of referee runs. */
async function runWithReferee(task: TaskFunction) {
  const requester = await cluster.requester(':memory:', { checkExecutor: createFunctionExecutor(task) })
  await cluster.volunteer(crashes)
  const { tasks, confidence } = await requester.wait(await requester.submit(createCampaignSpec(1, { f: 0 })))
  return { ...tasks[0], refereed: confidence?.refereed }
}

it('CMP-15 the referee computes a task that its only volunteer reports as failing', async () => {
  expect(await runWithReferee(honestTask)).toMatchObject({ state: 'accepted', refereed: 1 })
})

it('CMP-15 a task ends with the failure that the referee confirms', async () => {
  const expected = { state: 'undecidable', failure: { code: 'fault/engine' }, refereed: 1 }
  expect(await runWithReferee(crashes)).toMatchObject(expected)
})
