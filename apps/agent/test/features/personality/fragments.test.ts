import { afterAll, describe, expect, it } from 'vitest'
import { createNullExecutor } from '../../../../../packages/requester/bench/coordination.ts'
import {
  AgentMeshFixture,
  type HostedAgent,
  PORTABLE_AND_SILENT,
  waitForCondition,
} from '../../../../../test/fixtures/mesh.ts'

const mesh = new AgentMeshFixture(PORTABLE_AND_SILENT)
afterAll(() => mesh.stop())
const PARTS = { executor: createNullExecutor }

const holdersOf = async ({ client }: HostedAgent) =>
  (await client.personality()).fragments.own[0]?.holders ?? []

describe('the personality of an agent', () => {
  it('PER-2 CON-1 has its fragments stored only on nodes that granted the agent a consent', async () => {
    const researcher = await mesh.host('researcher', [], {}, PARTS)
    const start = async (name: string) => await mesh.hostVolunteer(name, researcher, PARTS)
    const [anna, bert, carl] = await Promise.all([start('anna'), start('bert'), start('carl')])
    await waitForCondition('kept by both', async () => (await holdersOf(anna)).length === 2)
    expect((await holdersOf(anna)).toSorted()).toEqual([bert.node, carl.node].toSorted())
    // A requester that granted no consent neither stores nor distributes fragments.
    const asking = await researcher.client.personality()
    expect(asking.fragments).toMatchObject({ active: false, others: { count: 0 } })
    expect(await holdersOf(researcher)).toEqual([])

    await bert.client.revokeAll('enough')
    expect((await bert.client.personality()).fragments).toMatchObject({ active: false, others: { count: 0 } })
    const off = await carl.client.exchangeFragments({ setting: 'off' })
    expect(off.fragments).toMatchObject({ setting: 'off', active: false, others: { count: 0 } })
    const { entries } = await carl.client.auditLog()
    expect(entries.find(({ action }) => action === 'fragments.exchange-set')?.content).toEqual({
      setting: 'off',
    })
  })
})
