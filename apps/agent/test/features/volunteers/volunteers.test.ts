import { createControlClient } from '@askee/client'
import type { Fuel } from '@askee/core'
import type { Executor } from '@askee/sandbox'
import { afterAll, expect, it } from 'vitest'
import { createNullExecutor, EMPTY_MODULE } from '../../../../../packages/requester/bench/coordination.ts'
import {
  AgentMeshFixture,
  PORTABLE_AND_SILENT,
  TEST_CONSENT_PURPOSE,
} from '../../../../../test/fixtures/mesh.ts'

const mesh = new AgentMeshFixture(PORTABLE_AND_SILENT)
afterAll(() => mesh.stop())
const POLL = { timeout: 60_000 }

it('NET-7 lists a volunteer while it works, rests and revokes its consent, and after a restart', async () => {
  const released = Promise.withResolvers<void>()
  const executor = (): Executor => {
    const inner = createNullExecutor()
    return {
      ...inner,
      async execute(request) {
        const execution = await inner.execute(request)
        return { ...execution, outcome: released.promise.then(() => execution.outcome) }
      },
    }
  }
  const requester = await mesh.host('requester')
  const anna = await mesh.hostVolunteer('anna', requester, { executor })
  const client = createControlClient(requester.socket)
  const listed = async () => (await client.volunteers()).volunteers
  const begun = performance.now()
  const id = await requester.requester.submit({
    purpose: TEST_CONSENT_PURPOSE,
    kind: 'scientific-compute',
    module: EMPTY_MODULE,
    inputs: [Uint8Array.of(1)],
    resources: { fuel: 100n as Fuel, memoryBytes: 65_536, outputBytes: 16, wallTime: 60_000 },
    f: 0,
    referee: false,
    deadline: 600_000,
    minReputation: 0,
  })
  await expect.poll(listed, POLL).toMatchObject([{ node: anna.node, state: 'working', busyCpus: 1 }])
  released.resolve()
  await requester.requester.ended(id)
  const [rested] = await listed()
  expect(rested).toMatchObject({ state: 'no-task', cpus: anna.worker.status().slots, busyCpus: 0 })
  expect(rested?.taskTimeMs).toBeGreaterThan(0)
  expect(rested?.taskTimeMs).toBeLessThan(performance.now() - begun)

  const annas = createControlClient(anna.socket)
  for (const consent of await annas.consents()) await annas.revoke(consent.id, 'test')
  await expect.poll(listed, POLL).toMatchObject([{ state: 'consent-ended' }])

  await requester.stop()
  await mesh.host('requester')
  expect(await listed()).toMatchObject([{ state: 'consent-ended', taskTimeMs: rested?.taskTimeMs }])
})
