import type { CampaignSummaryView } from '@askee/client'
import { overrideMethods } from '@askee/core/testing'
import { i32 } from '@askee/wasm/testing'
import { afterEach, describe, expect, it } from 'vitest'
import { AgentMeshFixture, grantTestConsent, waitForCondition } from '../../fixtures/mesh.ts'
import { burn, program, submit } from './long-tasks.ts'

const TIMEOUT_MS = 600_000
const FIRST_CHECKPOINT_FUEL = 2n ** 37n

let mesh: AgentMeshFixture
afterEach(() => mesh.stop())

describe('long tasks on real agents', () => {
  it(
    'WSM-5 CMP-4 a task resumes from its checkpoint after all three of its original volunteers have left',
    async () => {
      mesh = new AgentMeshFixture()
      const requester = await mesh.host('requester')
      const first = await Promise.all(
        ['a', 'b', 'c'].map((name) => mesh.start(name, requester.addresses, ['--executor', 'portable'])),
      )
      await Promise.all(first.map((worker) => grantTestConsent(worker, requester)))
      const id = await submit(requester, await program(burn(2_000_000_000)), { f: 1 })
      const progress = async (): Promise<CampaignSummaryView['progress']> =>
        (await requester.client.campaigns())[0]?.progress
      await waitForCondition('an agreed checkpoint', async () => (await progress())?.checkpoint !== undefined)
      await Promise.all(first.map((worker) => worker.kill()))
      const saved = BigInt((await progress())?.checkpoint?.fuel ?? 0)
      expect(saved).toBeGreaterThanOrEqual(FIRST_CHECKPOINT_FUEL)

      const resumed: boolean[] = []
      for (const name of ['d', 'e']) {
        const worker = await mesh.host(
          name,
          requester.addresses,
          { executor: 'portable' },
          {
            executor: (executor) =>
              overrideMethods(executor, {
                execute: (request) => {
                  const from = request.resumeFrom ?? request.resumeFromSpool
                  resumed.push(from !== undefined && (request.stopAt ?? 0n) > saved)
                  return executor.execute(request)
                },
              }),
          },
        )
        await grantTestConsent(worker, requester)
      }
      const { tasks, accused, credit } = await requester.client.wait(id)
      expect(tasks).toMatchObject([{ state: 'accepted', result: { trap: null } }])
      expect(BigInt(tasks[0]?.result?.fuel ?? 0)).toBeGreaterThan(saved)
      expect(Object.keys(credit).filter((node) => first.some((worker) => worker.node === node))).toEqual([])
      expect([accused, new Set(resumed)]).toEqual([[], new Set([true])])
    },
    TIMEOUT_MS,
  )

  it(
    'CMP-2 a task that needs more memory than a volunteer allows moves to another volunteer',
    async () => {
      mesh = new AgentMeshFixture()
      const requester = await mesh.host('requester')
      const modest = await mesh.host('modest', requester.addresses, { executor: 'portable' })
      await grantTestConsent(modest, requester, { ramMbMax: 256 })
      const small = await requester.client.wait(await submit(requester, await program(burn(10)), {}))
      expect(small.tasks).toMatchObject([{ state: 'accepted', result: { trap: null } }])

      // Grows by 1.25 GiB and traps if that fails.
      const id = await submit(
        requester,
        await program([i32(20_480), 0x40, 0, i32(0), 0x48, 0x04, 0x40, 0x00, 0x0b]),
        {},
      )
      const cause = async () => (await requester.client.overview(id)).tasks[0]?.failure?.cause
      await waitForCondition('the failure', async () => (await cause()) === 'volunteer-memory')
      await grantTestConsent(
        await mesh.host('generous', requester.addresses, { executor: 'portable' }),
        requester,
        {
          ramMbMax: 2048,
        },
      )
      const large = await requester.client.wait(id)
      expect(large).toMatchObject({ accused: [], tasks: [{ state: 'accepted', result: { trap: null } }] })
    },
    TIMEOUT_MS,
  )
})
