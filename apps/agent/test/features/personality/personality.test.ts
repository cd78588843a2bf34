import { type ControlClient, createControlClient } from '@askee/client'
import { afterAll, describe, expect, it } from 'vitest'
import { createNullExecutor } from '../../../../../packages/requester/bench/coordination.ts'
import { AgentMeshFixture, PORTABLE_AND_SILENT, waitForCondition } from '../../../../../test/fixtures/mesh.ts'
import type { Agent } from '../../../src/index.ts'

const mesh = new AgentMeshFixture(PORTABLE_AND_SILENT)
afterAll(() => mesh.stop())

async function start(
  name: string,
  bootstrap: readonly string[] = [],
): Promise<Agent & { readonly client: ControlClient }> {
  const agent = await mesh.host(name, bootstrap, {}, { executor: createNullExecutor })
  return Object.assign(agent, { client: createControlClient(agent.socket) })
}

// Fragments are tested in fragments.test.ts.
describe('the personality of an agent', () => {
  it('PER-1 is announced to the mesh and survives a restart', async () => {
    const one = await start('one')
    const other = await start('other', one.mesh.addresses())
    for (const { client } of [one, other]) await client.exchangeFragments({ setting: 'on' })
    const { id, hash, birth, traits } = await other.client.personality()
    const announced = () => one.client.personalityOf(other.node).catch(() => undefined)
    await waitForCondition('announced', async () => (await announced()) !== undefined, 150)
    const unknown = { remembers: null, behavior: null }
    expect(await announced()).toEqual({ id, hash, birth, node: other.node, ...unknown })
    await other.stop()
    const again = await start('other', one.mesh.addresses())
    const { fragments, ...same } = await again.client.personality()
    expect(same).toMatchObject({ id, hash, birth, traits })
    expect(fragments.setting).toBe('on')
  })
})
