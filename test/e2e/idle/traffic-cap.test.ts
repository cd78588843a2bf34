import { randomBytes } from 'node:crypto'
import { compileWatText } from '@askee/sandbox/testing'
import { afterAll, describe, expect, it } from 'vitest'
import {
  AgentMeshFixture,
  grantTestConsent,
  TEST_CONSENT_PURPOSE,
  waitForCondition,
} from '../../fixtures/mesh.ts'

const mesh = new AgentMeshFixture()
afterAll(() => mesh.stop())

describe('a volunteer’s traffic', () => {
  it('GOV-3 is counted across a restart, and stops work until the monthly cap is raised', async () => {
    const requester = await mesh.host('requester')
    const first = await mesh.host('volunteer', requester.addresses)
    await grantTestConsent(first, requester)
    const module = await compileWatText('(module (memory (export "memory") 1 1) (func (export "run")))')
    await requester.client.submit({
      purpose: TEST_CONSENT_PURPOSE,
      kind: 'scientific-compute',
      module: await requester.client.putBlock(module),
      inputs: [await requester.client.putBlock(randomBytes(2e6))],
      resources: { fuel: '1000000', memoryBytes: 65_536, outputBytes: 16, wallTimeMs: 60_000 },
      f: 0,
      deadlineMs: 600_000,
      minReputation: 0,
    })
    await waitForCondition('the task', async () => (await first.client.status()).worker.completed === 1)
    await first.client.setRules({ text: 'traffic: 1 MB' })
    await first.stop()

    const { client } = await mesh.host('volunteer')
    const { traffic } = await client.status()
    expect(traffic?.monthBytes).toBeGreaterThan(2e6)
    expect(traffic?.monthBytes).toBeLessThan(2.5e6)
    expect((await client.state()).reasons).toMatchObject([{ code: 'rules/traffic-cap', action: 'stop' }])
    await client.setRules({ text: 'traffic: 3 MB' })
    expect((await client.state()).reasons).toMatchObject([{ source: 'work' }])
  })
})
