import { join } from 'node:path'
import { createControlClient } from '@askee/client'
import { DAY, HOUR, MINUTE } from '@askee/core/units'
import { expect, it } from 'vitest'
import { DEFAULT_AGENT_INIT, startAgent } from '../../src/index.ts'
import { systemEnvironment } from '../../src/runtime/environment.ts'
import { createVolunteerFixture } from '../support/volunteering.ts'

const { folder, started, grant } = createVolunteerFixture()

it('STO-3 keeps a consent and a pause through a start years ahead, and extends no consent when the clock is set back', async () => {
  let offset = 0
  const clock = { now: () => Date.now() + offset, monotonic: () => performance.now() }
  const init = {
    ...DEFAULT_AGENT_INIT,
    dataDirectory: join(folder, 'v'),
    listen: [],
    network: 'local',
    localDiscovery: 'off',
    executor: 'portable',
    logLevel: 'silent',
  } as const
  const start = () => startAgent(init, {}, undefined, { ...systemEnvironment, clock })
  let agent = await start()
  const client = () => createControlClient(agent.socket)
  const restart = async (next: number): Promise<void> => {
    await agent.stop()
    offset = next
    agent = await start()
  }
  try {
    await grant(agent, await started('r'))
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
