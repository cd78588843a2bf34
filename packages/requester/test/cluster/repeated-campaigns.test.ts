import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { Cluster, createCampaignSpec, expectFinished } from './support/cluster.ts'
import { createFunctionExecutor, EMPTY_MODULE, honestTask } from './support/function-executor.ts'

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

it('CMP-12 a later campaign does not read its module again, and its audit can reuse the runner', async () => {
  const checkExecutor = createFunctionExecutor(honestTask)
  const execute = vi.spyOn(checkExecutor, 'execute')
  const requester = await cluster.requester(':memory:', { checkExecutor })
  await cluster.volunteer()
  const module = await cluster.blocks.put(EMPTY_MODULE)
  const request = { ...createCampaignSpec(1, { f: 0, assurance: 'audited' }), module }
  await expectFinished(requester, await requester.submit(request))
  const get = vi.spyOn(cluster.blocks, 'get')
  await expectFinished(requester, await requester.submit(request))

  expect(get).not.toHaveBeenCalledWith(module)
  const [first, second] = execute.mock.calls.map(([one]) => one)
  expect(second?.module).toBe(first?.module)
  expect([first?.series, second?.series]).toEqual(['referee', 'referee'])
})

it('CMP-1 refuses a module that was admitted earlier and has been evicted since', async () => {
  const requester = await cluster.requester()
  const request = { ...createCampaignSpec(1), module: await cluster.blocks.put(EMPTY_MODULE) }
  await requester.cancel(await requester.submit(request), 'a test')
  await cluster.eventually(() => cluster.blocks.remove(request.module)).toBe('removed')
  await expect(requester.submit(request)).rejects.toThrow('no longer stored')
})
