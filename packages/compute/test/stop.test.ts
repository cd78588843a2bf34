import { overrideMethods } from '@askee/core/testing'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { Cluster, createCampaignSpec } from './support/cluster.ts'
import { createFunctionExecutor, neverEndingTask } from './support/function-executor.ts'

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

it('SBX-5 DSH-1 Worker.stop() resolves only after all tasks have exited and their CPU time is recorded', async () => {
  const journal = 'ledger.db'
  const tasks = createFunctionExecutor(neverEndingTask)
  let running = 0
  const executor = overrideMethods(tasks, {
    async execute(request) {
      const execution = await tasks.execute(request)
      running++
      const kill = async (reason: string): Promise<void> => {
        // A killed process takes a moment to exit.
        await cluster.time.sleep(200)
        await execution.kill(reason)
        running--
      }
      return { ...execution, kill }
    },
  })
  const requester = await cluster.requester()
  const { worker } = await cluster.volunteer(undefined, { executor, init: { journal } })
  await requester.submit(createCampaignSpec(1, { f: 0 }))
  await cluster.eventually(() => running).toBe(1)
  await worker.stop()
  expect(running).toBe(0)
  const ledger = cluster.openLedger(journal)
  // The function executor reports 3 ms per task.
  expect([...ledger.worked().values()]).toEqual([3])
  ledger.close()
})
