import { loadModule, WORKLOADS } from '@askee/workloads'
import { describe, expect, it } from 'vitest'
import {
  AgentMeshFixture,
  grantTestConsent,
  type RunningAgent,
  TEST_CONSENT_PURPOSE,
  waitForCondition,
} from '../../fixtures/mesh.ts'

const MINUTE_MS = 60_000
const SLEEP_MS = 2 * MINUTE_MS
const DEADLINE_MS = 15 * MINUTE_MS

async function submitPrimes(requester: RunningAgent, f: number): Promise<string> {
  const workload = WORKLOADS.get('primes')!
  const inputs = workload.plan('default').next().value as readonly Uint8Array[]
  const module = await requester.client.putBlock(await loadModule(workload.moduleName))
  const digests = await Promise.all(inputs.map((input) => requester.client.putBlock(input)))
  const { id } = await requester.client.submit({
    purpose: TEST_CONSENT_PURPOSE,
    kind: 'scientific-compute',
    module,
    inputs: digests,
    resources: { fuel: '10000000000', memoryBytes: 64 * 1_048_576, outputBytes: 4096, wallTimeMs: MINUTE_MS },
    f,
    deadlineMs: DEADLINE_MS,
    minReputation: 0,
  })
  return id
}

async function volunteers(
  mesh: AgentMeshFixture,
  requester: RunningAgent,
  names: readonly string[],
): Promise<RunningAgent[]> {
  const workers = await Promise.all(names.map((name) => mesh.startGated(name, requester.addresses)))
  await Promise.all(workers.map((worker) => grantTestConsent(worker, requester)))
  return workers
}

async function accepted(requester: RunningAgent, id: string): Promise<number> {
  const { tasks } = await requester.client.campaign(id)
  return tasks.filter(({ state }) => state === 'accepted').length
}

describe('volunteers who come and go', () => {
  it.concurrent.for([
    { who: 'the only volunteer', names: ['a'], f: 0, sleeping: 1 },
    { who: 'two of three volunteers', names: ['a', 'b', 'c'], f: 1, sleeping: 2 },
  ])(
    'CMP-4 a campaign completes although $who slept for two minutes',
    { timeout: DEADLINE_MS + SLEEP_MS },
    async ({ names, f, sleeping }, { onTestFinished }) => {
      const mesh = new AgentMeshFixture()
      onTestFinished(() => mesh.stop())
      const requester = await mesh.start('requester')
      const workers = await volunteers(mesh, requester, names)
      const openGate = mesh.closeGate()
      const id = await submitPrimes(requester, f)
      await waitForCondition('a task accepted', async () => (await accepted(requester, id)) > 0, 120)
      const wake = workers.slice(0, sleeping).map((worker) => worker.sleep())
      openGate()
      await new Promise((resolve) => setTimeout(resolve, SLEEP_MS))
      const before = await requester.client.campaign(id)
      expect(before.state).toBe('running')
      expect(before.tasks.filter(({ state }) => state === 'undecidable')).toEqual([])
      for (const one of wake) one()
      const { state, tasks, accused } = await requester.client.wait(id)
      expect(state).toBe('finished')
      expect(tasks.filter((task) => task.state !== 'accepted')).toEqual([])
      expect(accused).toEqual([])
    },
  )
})
