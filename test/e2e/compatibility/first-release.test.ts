import { loadModule, WORKLOADS } from '@askee/workloads'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import {
  AgentMeshFixture,
  grantTestConsent,
  type InProcessAgent,
  TEST_CONSENT_PURPOSE,
} from '../../fixtures/mesh.ts'
import {
  buildReleasedVersion,
  type ReleasedVersion,
  releasedVersionSkipReason,
} from '../../fixtures/released.ts'

const DEADLINE_MS = 600_000
const missing = releasedVersionSkipReason()

async function submitPrimes(requester: InProcessAgent): Promise<string> {
  const workload = WORKLOADS.get('primes')!
  const inputs = (workload.plan('default').next().value as readonly Uint8Array[]).slice(0, 4)
  const module = await requester.client.putBlock(await loadModule(workload.moduleName))
  const digests = await Promise.all(inputs.map((input) => requester.client.putBlock(input)))
  const { id } = await requester.client.submit({
    purpose: TEST_CONSENT_PURPOSE,
    kind: 'scientific-compute',
    module,
    inputs: digests,
    resources: { fuel: '10000000000', memoryBytes: 64 * 1_048_576, outputBytes: 4096, wallTimeMs: 60_000 },
    f: 1,
    deadlineMs: DEADLINE_MS,
    minReputation: 0,
  })
  return id
}

describe.skipIf(missing !== undefined)(
  `the released version${missing === undefined ? '' : `: ${missing}`}`,
  () => {
    const mesh = new AgentMeshFixture()
    let released: ReleasedVersion
    beforeAll(() => {
      released = buildReleasedVersion()
    })
    afterEach(() => mesh.stopAgents())
    afterAll(async () => {
      await mesh.stop()
    })

    it(
      'STO-2 CMP-2 the current version opens the released version’s data, both as requester and as volunteer',
      async () => {
        // Two equal answers decide a task.
        const names = ['a', 'b']
        const old = (name: string, bootstrap: readonly string[] = []) =>
          mesh.start(name, bootstrap, [], released.main)
        const requester = await old('requester')
        const workers = await Promise.all(names.map((name) => old(name, requester.addresses)))
        await Promise.all(workers.map((worker) => grantTestConsent(worker, requester)))
        const first = await requester.client.wait(await submitPrimes(requester))
        expect(first.tasks.every(({ state }) => state === 'accepted')).toBe(true)
        // The last settlements may arrive after the campaign has ended.
        for (const { client } of workers)
          await expect.poll(async () => (await client.status()).worker.leases).toEqual([])
        const consents = await Promise.all(workers.map(({ client }) => client.consents()))
        const credit = await Promise.all(
          workers.map(async ({ client }) => (await client.status()).worker.credit),
        )
        await Promise.all([requester, ...workers].map((agent) => agent.stop()))

        // The requester and one volunteer are updated; the other stays as it is.
        const updated = await mesh.host('requester')
        const mixed = [await mesh.host('a', updated.addresses), await old('b', updated.addresses)]
        expect([updated, ...mixed].map(({ node }) => node)).toEqual(
          [requester, ...workers].map(({ node }) => node),
        )
        expect(await updated.client.campaign(first.id)).toMatchObject({
          state: 'finished',
          tasks: first.tasks,
        })
        expect(await mixed[0]!.client.consents()).toEqual(consents[0])
        expect((await mixed[0]!.client.status()).worker.credit).toEqual(credit[0])
        expect((await mixed[0]!.client.status()).audit.alarms).toEqual([])

        const second = await updated.client.wait(await submitPrimes(updated))
        expect(second.tasks.map(({ result }) => result)).toEqual(first.tasks.map(({ result }) => result))
        expect(second.accused).toEqual([])
        const credited = async () => Object.keys((await updated.client.campaign(second.id)).credit).sort()
        await expect.poll(credited).toEqual(mixed.map(({ node }) => node).sort())
      },
      2 * DEADLINE_MS,
    )

    it(
      'CMP-2 a requester on the released version gets correct results from volunteers on the current one',
      async () => {
        const requester = await mesh.start('old-requester', [], [], released.main)
        const workers = await Promise.all(['c', 'd'].map((name) => mesh.host(name, requester.addresses)))
        await Promise.all(workers.map((worker) => grantTestConsent(worker, requester)))
        const { tasks, accused } = await requester.client.wait(await submitPrimes(requester))
        expect(tasks.map(({ state }) => state)).toEqual(tasks.map(() => 'accepted'))
        expect(accused).toEqual([])
      },
      DEADLINE_MS,
    )
  },
)
