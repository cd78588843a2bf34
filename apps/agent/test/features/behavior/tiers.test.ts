import { grantForTest, TEST_TERMS, testRegistry } from '@askee/consent/testing'
import { digestOf, systemRandom, utf8 } from '@askee/core'
import { createMemoryMeshNetwork, VirtualTime } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import type { ContainmentTier } from '@askee/sandbox'
import { expect, it } from 'vitest'
import { createMarkerTestNode, openMarkerTestSession } from '../../../../../packages/behavior/test/pair.ts'
import {
  createFunctionExecutor,
  EMPTY_MODULE,
  honestTask,
} from '../../../../../packages/requester/test/cluster/support/function-executor.ts'
import { createConsentCheckedOperations } from '../../../../../packages/requester/test/cluster/support/gated.ts'
import { applyIsolationTiers } from '../../../src/features/behavior/tiers.ts'

const HOUR = 3_600_000
const MIB = 1024 ** 2
const DIGEST = digestOf(EMPTY_MODULE)

/** A volunteer that has known its requester for two days. */
async function setUp() {
  const time = new VirtualTime()
  const [self, requester] = [createIdentity(systemRandom).id, createIdentity(systemRandom).id]
  const volunteer = await createMarkerTestNode(self, time)
  const partner = await createMarkerTestNode(requester, time, undefined, { seed: 2 })
  for (let i = 0; i < 5; i++) openMarkerTestSession(partner, volunteer, time).ask()
  await time.advance(48 * HOUR)

  const { registry } = testRegistry(self, { clock: time })
  const { permissions } = TEST_TERMS
  const resources = { ...permissions.resources, ramMbMax: 4096 }
  const { id: consent } = grantForTest(registry, requester, {
    permissions: { ...permissions, resources },
    lifetime: 24 * HOUR,
  })
  const machine = { containment: 'contained' as ContainmentTier }
  const gate = applyIsolationTiers(registry, [volunteer.markers], () => machine.containment)
  const series: (string | undefined)[] = []
  const executor = createFunctionExecutor((request) => {
    series.push(request.series)
    return honestTask(request)
  })
  const mesh = createMemoryMeshNetwork({ clock: time, timers: time }).node(self, { topics: new Map() })
  const gated = createConsentCheckedOperations({ mesh, executor, ...gate })
  /** Whether another task may reuse the process of a task with this memory limit. */
  const mayFollow = async (memoryBytes = MIB): Promise<boolean> => {
    const manifest = {
      requester,
      kind: 'scientific-compute',
      purpose: 'tests',
      resources: { memoryBytes, wallTime: 1000 },
    }
    const limits = { fuel: 1n as never, memoryBytes, outputBytes: 10, wallTime: 1000 }
    const permit = { consent, campaign: DIGEST, manifest } as never
    await (await gated.run(permit, DIGEST, { module: EMPTY_MODULE, input: utf8('1'), limits })).outcome
    return series.at(-1) === consent
  }
  return { time, volunteer, partner, machine, mayFollow }
}

it('MON-3 gives each task with a high memory limit its own process', async () => {
  const { mayFollow } = await setUp()
  expect([await mayFollow(), await mayFollow(2048 * MIB), await mayFollow()]).toEqual([true, false, true])
})

it('MON-3 isolates the tasks of a requester whose messages are anomalous', async () => {
  const { time, volunteer, partner, mayFollow } = await setUp()
  const exchange = openMarkerTestSession(partner, volunteer, time)
  const [own, theirs] = exchange.forms
  let seq = 1000
  const say = (typ: string, kind: number): void => {
    const place = { kind, seq: ++seq, ts: time.now(), checkpoint: false } as Parameters<typeof own.write>[1]
    theirs.read(place, own.write({ typ, checkpoint: undefined, body: utf8('') }, place))
  }
  for (let minute = 0; minute < 180; minute++) {
    say('heartbeat', 1)
    await time.advance(60_000)
  }
  expect(volunteer.markers.tierOf(partner.id)).toBe(1)
  for (let i = 0; i < 500; i++) say(`new ${i % 50}`, 3)
  await time.advance(600_000)
  expect([volunteer.markers.tierOf(partner.id), await mayFollow()]).toEqual([2, false])
  for (let minute = 0; minute < 90; minute++) {
    say('heartbeat', 1)
    await time.advance(60_000)
  }
  expect([volunteer.markers.tierOf(partner.id), await mayFollow()]).toEqual([1, true])
})

it('MON-3 MON-6 demotes a partner to tier 3 after a sustained flood of refusals, until the user accepts it', async () => {
  const { time, volunteer, partner, machine, mayFollow } = await setUp()
  machine.containment = 'process'
  const scores: number[] = []
  volunteer.markers.onDemotion((_peer, score) => scores.push(score))
  const [own, theirs] = openMarkerTestSession(partner, volunteer, time).forms
  let seq = 0
  const send = async (minutes: number, perMinute: number, kind: 1 | 3): Promise<void> => {
    for (let minute = 0; minute < minutes; minute++) {
      for (let i = 0; i < perMinute; i++) {
        const header = { kind, seq: ++seq, ts: time.now(), checkpoint: false }
        theirs.read(
          header,
          own.write({ typ: `type ${i % 5}`, checkpoint: undefined, body: utf8('') }, header),
        )
      }
      await time.advance(60_000)
    }
  }
  await send(360, 1, 1)
  await send(20, 50, 3)
  expect(scores.at(-1)).toBeGreaterThan(0.95)
  await expect(mayFollow()).rejects.toMatchObject({ code: 'consent/suspended' })
  volunteer.markers.accept(partner.id)
  await send(20, 50, 3)
  expect(volunteer.markers.partners()).toMatchObject([{ tier: 2, phase: 'active' }])
})
