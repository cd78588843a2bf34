import { join } from 'node:path'
import { createControlClient } from '@askee/client'
import { utf8 } from '@askee/core'
import { overrideMethods } from '@askee/core/testing'
import type { Executor } from '@askee/sandbox'
import { loadModule, WORKLOADS, type Workload } from '@askee/workloads'
import { afterAll, describe, expect, it } from 'vitest'
import { askee } from '../../../../../test/fixtures/askee.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  PORTABLE_AND_SILENT,
  TEST_CONSENT_PURPOSE,
} from '../../../../../test/fixtures/mesh.ts'
import { FRAUD_PROOF_PROTOCOL } from '../../../src/features/trust/proof-publisher.ts'

const mesh = new AgentMeshFixture(PORTABLE_AND_SILENT)
afterAll(() => mesh.stop())

/** Runs the task but returns a wrong result. */
function forger(honest: Executor): Executor {
  return overrideMethods(honest, {
    async execute(request) {
      const execution = await honest.execute(request)
      const outcome = execution.outcome.then((one) =>
        one.kind === 'completed' ? { ...one, result: { ...one.result, output: Uint8Array.of(1) } } : one,
      )
      return overrideMethods(execution, { outcome })
    },
  })
}

describe("a requester's trust in its volunteers", () => {
  it('TRU-2 CMP-8 a volunteer that loses a dispute is isolated, with a fraud proof that verifies offline and, once published, at other requesters', async () => {
    const doubter = await mesh.host('doubter')
    const liar = await mesh.hostVolunteer('forger', doubter, { executor: forger })
    await mesh.hostVolunteer('emil', doubter)
    const { moduleName, plan, resources } = WORKLOADS.get('softmax-regression') as Workload
    const request = {
      purpose: TEST_CONSENT_PURPOSE,
      kind: 'scientific-compute',
      module: await loadModule(moduleName),
      inputs: (plan('small').next().value as Uint8Array[]).slice(0, 1),
      resources: { ...resources, wallTime: 300_000 },
      f: 1,
      assurance: 'adaptive',
      deadline: 600_000,
      minReputation: 0,
    } as const
    const campaign = await doubter.requester.submit(request)
    expect((await doubter.requester.wait(campaign)).tasks).toMatchObject([{ state: 'accepted', replicas: 2 }])
    const client = createControlClient(doubter.socket)
    expect(await client.trustHistory(liar.node)).toMatchObject({ zone: 'isolated' })
    const file = join(mesh.directory, 'liar.proof')
    const options = ['--control', doubter.socket]
    expect(await askee(['trust', 'proof', liar.node, file, ...options])).toMatchObject({ code: 0 })
    const { stdout } = await askee(['trust', 'verify', file, '--json'])
    expect(JSON.parse(stdout)).toMatchObject({ node: liar.node, campaign, requester: doubter.node })

    const second = await mesh.host('second', doubter.addresses, { executor: 'best' })
    const trust = (...args: string[]) => askee(['trust', ...args, '--control', second.socket])
    const effect = async () => (await createControlClient(second.socket).zoneNotices()).notices[0]?.effect
    await expect.poll(effect).toBe('audited')
    expect((await trust('follow', 'abc')).stderr).toContain('whole ID')
    await trust('follow', doubter.node)
    expect((await trust('notices')).stdout).toMatch(/isolated .*\(followed\) .* quarantined/)
    expect((await trust('show', liar.node)).stdout).toContain('0 passed')
    await trust('unfollow', doubter.node)
    expect(await effect()).toBe('audited')

    await expect(
      second.mesh.request(doubter.node, FRAUD_PROOF_PROTOCOL, utf8(liar.node)),
    ).rejects.toMatchObject({ details: { code: 'trust/no-proof' } })
    expect((await askee(['trust', 'publish', campaign, ...options])).stdout).toContain('published 1 proof')
    // Only the system's sandbox may run the program of a requester that is not followed.
    const { executor } = await createControlClient(second.socket).status()
    if (executor.tier !== 'contained') await trust('follow', doubter.node)
    await grantTestConsent(liar, second)
    await second.requester.submit(request)
    await expect.poll(effect, { timeout: 120_000 }).toBe('isolated')
  })
})
