import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DEFAULT_AGENT_INIT, startAgent } from '@askee/agent'
import { createControlClient } from '@askee/client'
import { type Fuel, systemTimers, type Timers } from '@askee/core'
import { HOUR, MINUTE } from '@askee/core/units'
import { expect, it, onTestFinished } from 'vitest'
import { systemEnvironment } from '../../../apps/agent/src/runtime/environment.ts'
import { createNullExecutor, EMPTY_MODULE } from '../../../packages/requester/bench/coordination.ts'
import { askee } from '../../fixtures/askee.ts'
import { startLightVolunteer } from '../../fixtures/crowd/light-volunteer.ts'

const NODES = Number(process.env.ASKEE_NODES ?? 100)
const NODES_PER_JOB = 50
const CONCURRENT_NODES = 10

function sizeOf(folder: string): number {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((one) => one.isFile())
  return files.reduce((sum, { parentPath, name }) => sum + statSync(join(parentPath, name)).size, 0)
}

it('OPS-5 nodes that come and go leave one line, one place and little data', async ({ annotate }) => {
  const folder = mkdtempSync(join(tmpdir(), 'askee-churn-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const dataDirectory = join(folder, 'researcher')
  const timers: Timers = {
    ...systemTimers,
    every: (period, callback) => systemTimers.every(period === 10 * MINUTE ? 1000 : period, callback),
  }
  const local = { listen: ['/ip4/127.0.0.1/tcp/0'], network: 'local', localDiscovery: 'off' } as const
  const init = { ...DEFAULT_AGENT_INIT, ...local, dataDirectory, logLevel: 'error' } as const
  const start = () => startAgent(init, {}, undefined, { ...systemEnvironment, timers })
  await (await start()).stop()
  const before = sizeOf(dataDirectory)
  const { requester, socket, stop } = await start()
  try {
    const client = createControlClient(socket)
    const terms = { purpose: 'tests', kinds: ['scientific-compute' as const], private: { site: 'campus' } }
    const { link } = await client.createInvitation(terms)
    /** Starts a node that leaves after it has finished a task. */
    const visit = async (number: number): Promise<void> => {
      const directory = join(folder, `${number}`)
      mkdirSync(directory)
      const node = await startLightVolunteer(
        directory,
        link,
        createNullExecutor(),
        { network: 'local' },
        { queue: 2, share: 1 },
      )
      await new Promise((resolve) => node.worker.onCompleted(resolve))
      await node.leave()
    }
    for (let first = 0; first < NODES; first += NODES_PER_JOB) {
      const id = await requester.submit({
        purpose: 'tests',
        kind: 'scientific-compute',
        module: EMPTY_MODULE,
        inputs: Array.from({ length: 10 * NODES_PER_JOB }, (_, i) => Buffer.from(`${first + i}`)),
        resources: { fuel: 100n as Fuel, memoryBytes: 65_536, outputBytes: 16, wallTime: MINUTE },
        f: 0,
        referee: false,
        deadline: HOUR,
        minReputation: 0,
      })
      const numbers = Array.from({ length: NODES_PER_JOB }, (_, i) => first + i).values()
      const visitAll = async (): Promise<void> => {
        for (const number of numbers) await visit(number)
      }
      await Promise.all(Array.from({ length: CONCURRENT_NODES }, visitAll))
      expect((await client.volunteers()).matches).toBe(1)
      await client.cancelled(id, 'all nodes have been here')
      expect(await askee(['jobs', 'delete', id, '--force', '--data', dataDirectory])).toMatchObject({
        code: 0,
      })
    }
    await expect.poll(() => requester.admission.members()).toHaveLength(1)
    const { stdout } = await askee(['volunteers', '--data', dataDirectory])
    expect(stdout).toMatch(/^1 volunteer, .*offline.*campus, site with 0 nodes\n$/s)
    expect((await client.volunteers()).totals.taskTimeMs).toBeGreaterThan(NODES)
    expect(await client.invitations()).toMatchObject([{ private: { machines: 1 } }])
  } finally {
    await stop()
  }
  const grown = sizeOf(dataDirectory) - before
  await annotate(`the researcher's data grew by ${grown} bytes for ${NODES} nodes`)
  expect(grown).toBeLessThan(5000 * NODES)
})
