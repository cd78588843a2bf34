import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createControlClient } from '@askee/client'
import type { Executor } from '@askee/sandbox'
import { expect, it } from 'vitest'
import { DEFAULT_AGENT_INIT, startAgent } from '../src/index.ts'

it('REC-1 an agent repeats its start-up if its lease as primary expires before the start-up is complete', async () => {
  const lease = 3000
  const own = mkdtempSync(join(tmpdir(), 'askee-start-slow-'))
  const place = join(own, 'place')
  mkdirSync(place)
  const init = {
    ...DEFAULT_AGENT_INIT,
    dataDirectory: join(own, 'data'),
    listen: ['/ip4/127.0.0.1/tcp/0'],
    network: 'local',
    localDiscovery: 'off',
    logLevel: 'silent',
  } as const
  const first = await startAgent(init)
  const client = createControlClient(first.socket)
  await client.useBackupPlace(place)
  await client.appointStandby(lease)
  await first.stop()

  let starts = 0
  const executor = (made: Executor): Executor => {
    // Simulates a heavily loaded machine.
    if (++starts === 1) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, lease)
    return made
  }
  const second = await startAgent(init, { executor })
  // On a slow machine the lease can expire during the second start too.
  expect(starts).toBeGreaterThan(1)
  expect(second.node).toBe(first.node)
  await second.stop()
  rmSync(own, { recursive: true })
})
