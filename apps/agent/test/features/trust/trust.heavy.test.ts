import { join } from 'node:path'
import { createControlClient } from '@askee/client'
import { overrideMethods } from '@askee/core/testing'
import type { Executor } from '@askee/sandbox'
import { loadModule, WORKLOADS, type Workload } from '@askee/workloads'
import { describe, expect, it } from 'vitest'
import { askee } from '../../../../../test/e2e/askee.ts'
import { createVolunteerFixture, TEST_PURPOSE } from '../../support/volunteering.ts'

const { folder, started, volunteer } = createVolunteerFixture()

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
  it('TRU-2 CMP-8 a volunteer that loses a dispute is isolated, with a fraud proof that verifies offline', async () => {
    const doubter = await started('doubter')
    const liar = await volunteer('forger', doubter, { executor: forger })
    await volunteer('emil', doubter, {})
    const { moduleName, plan, resources } = WORKLOADS.get('softmax-regression') as Workload
    const campaign = await doubter.requester.submit({
      purpose: TEST_PURPOSE,
      kind: 'scientific-compute',
      module: await loadModule(moduleName),
      inputs: (plan('small').next().value as Uint8Array[]).slice(0, 1),
      resources: { ...resources, wallTime: 300_000 },
      f: 1,
      assurance: 'adaptive',
      deadline: 600_000,
      minReputation: 0,
    })
    expect((await doubter.requester.wait(campaign)).tasks).toMatchObject([{ state: 'accepted', replicas: 2 }])
    const client = createControlClient(doubter.socket)
    expect(await client.trustHistory(liar.node)).toMatchObject({ zone: 'isolated' })
    const file = join(folder, 'liar.proof')
    const options = ['--control', doubter.socket]
    expect(await askee(['trust', 'proof', liar.node, file, ...options])).toMatchObject({ code: 0 })
    const { stdout } = await askee(['trust', 'verify', file, '--json'])
    expect(JSON.parse(stdout)).toMatchObject({ node: liar.node, campaign, requester: doubter.node })
  })
})
