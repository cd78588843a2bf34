import { globSync, mkdtempSync, readlinkSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { orUndefined } from '@askee/core'
import { overrideMethods } from '@askee/core/testing'
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest'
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

it('CMP-2 Requester.stop() leaves no file of its journal open, which Windows could not remove', async ({
  skip,
}) => {
  if (process.platform !== 'linux') skip('only for Linux')
  const directory = realpathSync(mkdtempSync(join(tmpdir(), 'askee-stop-')))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const listOpenFiles = (): string[] =>
    globSync('/proc/self/fd/*')
      .map((link) => orUndefined(() => readlinkSync(link)) ?? '')
      .filter((path) => path.startsWith(directory))
  const requester = await cluster.requester(join(directory, 'journal.db'))
  // The end of a campaign is synced in the background.
  await requester.cancel(await requester.submit(createCampaignSpec(2)), 'not needed')
  expect(listOpenFiles()).toContain(join(directory, 'journal.db-wal'))
  await requester.stop()
  expect(listOpenFiles()).toEqual([])
})
