import { createControlClient } from '@askee/client'
import { DAY, HOUR, MINUTE } from '@askee/core/units'
import { afterAll, expect, it, onTestFinished } from 'vitest'
import { AgentMeshFixture, grantTestConsent, PORTABLE_AND_SILENT } from '../../../../test/fixtures/mesh.ts'
import { systemEnvironment } from '../../src/runtime/environment.ts'

const mesh = new AgentMeshFixture(PORTABLE_AND_SILENT)
afterAll(() => mesh.stop())

it('STO-3 keeps a consent and a pause through a start years ahead, and extends no consent when the clock is set back', async () => {
  let offset = 0
  const clock = { now: () => Date.now() + offset, monotonic: () => performance.now() }
  const skewed = new AgentMeshFixture(PORTABLE_AND_SILENT, { ...systemEnvironment, clock })
  onTestFinished(() => skewed.stop())
  const start = () => skewed.host('v', [], { listen: [] })
  let agent = await start()
  const client = () => createControlClient(agent.socket)
  const restart = async (next: number): Promise<void> => {
    await agent.stop()
    offset = next
    agent = await start()
  }
  try {
    await grantTestConsent(agent, await mesh.host('r'))
    await client().pause({ forMs: HOUR })
    await restart(1826 * DAY)
    expect(await client().consents()).toMatchObject([{ live: false }])
    offset = 50 * MINUTE
    expect(await client().consents()).toMatchObject([{ live: true }])
    expect(await client().state()).toMatchObject({ state: 'paused' })
    await restart(0)
    expect(await client().consents()).toMatchObject([{ live: true }])
    await restart(11 * MINUTE)
    expect(await client().consents()).toMatchObject([{ phase: 'expired' }])
  } finally {
    await agent.stop()
  }
})
