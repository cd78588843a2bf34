import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { type BehaviorView, createControlClient } from '@askee/client'
import { digestOfConsentText } from '@askee/consent'
import { type Fuel, systemClock } from '@askee/core'
import { afterAll, expect, it } from 'vitest'
import { createNullExecutor, EMPTY_MODULE } from '../../../../../packages/requester/bench/coordination.ts'
import { AgentMeshFixture, PORTABLE_AND_SILENT } from '../../../../../test/fixtures/mesh.ts'
import type { Agent } from '../../../src/index.ts'
import { systemEnvironment } from '../../../src/runtime/environment.ts'

const PURPOSE = 'who is who it was'
const HOUR = 3_600_000

/** How many simulated hours have passed. They are added to the clocks of all agents. */
let later = 0
const clock = { now: () => systemClock.now() + later * HOUR, monotonic: () => systemClock.monotonic() }
const mesh = new AgentMeshFixture(PORTABLE_AND_SILENT, { ...systemEnvironment, clock })
afterAll(() => mesh.stop())

const started = (name: string, bootstrap: readonly string[] = []): Promise<Agent> =>
  mesh.host(name, bootstrap, {}, { executor: createNullExecutor })

async function compute({ requester }: Agent): Promise<void> {
  await requester.wait(await submit(requester))
}

function submit(requester: Agent['requester']): ReturnType<Agent['requester']['submit']> {
  return requester.submit({
    purpose: PURPOSE,
    kind: 'scientific-compute',
    module: EMPTY_MODULE,
    inputs: Array.from({ length: 20 }, (_, i) => Uint8Array.of(i, later)),
    resources: { fuel: 100n as Fuel, memoryBytes: 65_536, outputBytes: 16, wallTime: 60_000 },
    f: 0,
    deadline: 600_000,
    minReputation: 0,
  })
}

const behavior = async (agent: Agent): Promise<BehaviorView | undefined> =>
  (await createControlClient(agent.socket).behavior())[0]

it('BEH-5 BEH-6 TRU-2 gives no work to an impostor that has a volunteer’s keys but not its behavioral markers', async () => {
  const requester = await started('requester')
  const volunteer = await started('volunteer', requester.mesh.addresses())
  const terms = {
    requester: requester.node,
    purpose: PURPOSE,
    kinds: ['scientific-compute' as const],
    lifetimeMs: 72 * HOUR,
    cpuPercentMax: 100,
    ramMbMax: 512,
    storageGbMax: 1,
    bandwidthMbpsMax: 1000,
    maxDurationHours: 1,
    minReputation: 0,
  }
  const client = createControlClient(volunteer.socket)
  requester.requester.admission.change(volunteer.node, { decision: 'approved' })
  await client.grant({ ...terms, textDigest: digestOfConsentText(await client.consentText(terms)) })
  await compute(requester)
  expect(await behavior(requester)).toMatchObject({ peer: volunteer.node, phase: 'baseline', alarm: null })

  later = 25
  await volunteer.stop()
  const again = await started('volunteer', requester.mesh.addresses())
  await compute(requester)
  expect(await behavior(requester)).toMatchObject({ phase: 'active', alarm: null })

  await again.stop()
  rmSync(join(mesh.directory, 'volunteer', 'remembered', 'partners.sealed'))
  const thief = await started('volunteer', requester.mesh.addresses())
  expect(thief.node).toBe(volunteer.node)
  const left = [await submit(requester.requester), await submit(requester.requester)]
  const noticed = { phase: 'active', alarm: { cause: 'impostor' } }
  await expect.poll(() => behavior(requester), { timeout: 60_000 }).toMatchObject(noticed)
  const { zone, until, changes } = await createControlClient(requester.socket).trustHistory(thief.node)
  expect([zone, changes.at(-1)?.cause]).toEqual(['quarantined', 'unlike-itself'])
  expect(until).toBeGreaterThan(clock.now() + 0.9 * HOUR)
  // It is an unknown peer again until the two have agreed on a new secret.
  const partners = await createControlClient(requester.socket).acceptBehavior(thief.node)
  expect(partners.filter(({ alarm, tier }) => alarm !== null || tier > 1)).toEqual([])
  for (const campaign of left) await requester.requester.cancel(campaign, 'it is noticed')
})
