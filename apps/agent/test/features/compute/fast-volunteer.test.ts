import type { Fuel } from '@askee/core'
import { afterAll, describe, expect, it } from 'vitest'
import { createNullExecutor, EMPTY_MODULE } from '../../../../../packages/requester/bench/coordination.ts'
import {
  AgentMeshFixture,
  PORTABLE_AND_SILENT,
  TEST_CONSENT_PURPOSE,
} from '../../../../../test/fixtures/mesh.ts'

const TASKS = 1000

const mesh = new AgentMeshFixture(PORTABLE_AND_SILENT)
afterAll(() => mesh.stop())

describe('a single fast volunteer', () => {
  it('NET-5 returns a thousand results in a burst without being penalized', async () => {
    const requester = await mesh.host('requester')
    const worker = await mesh.hostVolunteer('worker', requester, { executor: createNullExecutor })
    const id = await requester.requester.submit({
      purpose: TEST_CONSENT_PURPOSE,
      kind: 'scientific-compute',
      module: EMPTY_MODULE,
      inputs: Array.from({ length: TASKS }, (_, i) => Uint8Array.of(i, i >> 8)),
      // The default time limit of `askee submit`. Such long tasks resume on another node if theirs is lost.
      resources: { fuel: 100n as Fuel, memoryBytes: 65_536, outputBytes: 0, wallTime: 600_000 },
      f: 0,
      deadline: 3_000_000,
      minReputation: 0,
    })
    const accepted = requester.requester
      .wait(id)
      .then(({ tasks }) => tasks.filter(({ state }) => state === 'accepted').length)
    const lost = new Promise((resolve) => {
      for (const { mesh } of [requester, worker]) {
        mesh.onPeer((_, state) => state === 'disconnected' && resolve('the two agents lost each other'))
      }
    })
    expect(await Promise.race([accepted, lost])).toBe(TASKS)
  })
})
