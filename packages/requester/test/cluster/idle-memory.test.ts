import { expect, it, onTestFinished, vi } from 'vitest'
import { MODULE_LINGER } from '../../../worker/src/timing.ts'
import { Cluster, createCampaignSpec, expectFinished } from './support/cluster.ts'
import { createFunctionExecutor, honestTask, neverEndingTask } from './support/function-executor.ts'

it('M-13 keeps a module in memory between jobs, until the volunteer has been idle for five minutes', async () => {
  const cluster = new Cluster()
  onTestFinished(() => cluster.stop())
  const requester = await cluster.requester()
  const copies = new Set<Uint8Array>()
  await cluster.volunteer((request) => {
    copies.add(request.module)
    return honestTask(request)
  })
  const counts: number[] = []
  for (const pause of [0, 0.6, 0.6, 1.1]) {
    await cluster.time.sleep(pause * MODULE_LINGER)
    await expectFinished(requester, await requester.submit(createCampaignSpec(1, { f: 0 })))
    counts.push(copies.size)
  }
  expect(counts).toEqual([1, 1, 1, 2])
})

it('M-35 ends the runners that wait for a task when the user returns', async () => {
  const cluster = new Cluster()
  onTestFinished(() => cluster.stop())
  const endSeries = vi.fn()
  const executor = { ...createFunctionExecutor(honestTask), endSeries }
  const { worker } = await cluster.volunteer(honestTask, { executor })
  await cluster.time.sleep(5000)
  expect(endSeries).not.toHaveBeenCalled()
  worker.admit('frozen')
  await cluster.time.sleep(2000)
  expect(endSeries).toHaveBeenCalledWith()
})

it('M-35 ends those runners although another task is suspended', async () => {
  const cluster = new Cluster()
  onTestFinished(() => cluster.stop())
  const requester = await cluster.requester()
  const [endSeries, task] = [vi.fn(), vi.fn(neverEndingTask)]
  const executor = { ...createFunctionExecutor(task), endSeries }
  const { worker } = await cluster.volunteer(task, { executor })
  await requester.submit(createCampaignSpec(1, { f: 0 }))
  await cluster.time.until(() => task.mock.calls.length > 0)
  worker.admit('frozen')
  await cluster.time.sleep(2000)
  expect(endSeries).toHaveBeenCalledWith()
})
