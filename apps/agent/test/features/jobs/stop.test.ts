import { readFileSync } from 'node:fs'
import { Readable } from 'node:stream'
import { Worker } from 'node:worker_threads'
import { createSocketTransport } from '@askee/client'
import { silentLogger, systemTimers } from '@askee/core'
import type { CampaignSummary } from '@askee/requester'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createResearcherFixture } from '../../../../cli/test/run-command.ts'
import { DashboardJob } from '../../../src/features/jobs/job.ts'

it.skipIf(process.platform === 'win32')(
  'CMP-2 a job that is stopped while it submits cancels the campaign that it had not recorded yet',
  async () => {
    const { agent, at, write } = await createResearcherFixture()
    const cancelled: string[] = []
    const requester = {
      list: () =>
        agent.requests.map(
          ({ idempotencyKey }) => ({ id: 'new', state: 'running', idempotencyKey }) as CampaignSummary,
        ),
      delete: async () => {},
      cancel: async (id: string) => void cancelled.push(id),
    }
    const components = {
      transport: createSocketTransport(at('control.sock'), at('.')),
      requester: requester as never,
      logger: silentLogger,
    }
    write('job/.keep', '')
    const job = DashboardJob.draft(components, at('job'), 0)
    await job.addFile('program', 'p.wasm', Readable.from([readFileSync(at('p.wasm'))]))
    const stopped = Promise.withResolvers<void>()
    const terminate = vi.spyOn(Worker.prototype, 'terminate')
    onTestFinished(() => terminate.mockRestore())
    agent.onSubmit = async () => {
      stopped.resolve(job.stop())
      // This timer fires after the one that ends a thread at once.
      await systemTimers.sleep(0)
      return undefined
    }
    await job.start({ args: [], purpose: 'tests', kind: 'data-processing', f: 1 })
    await stopped.promise
    expect(terminate).not.toHaveBeenCalled()
    expect(cancelled).toEqual(['new'])
  },
)
