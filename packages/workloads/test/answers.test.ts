import { chooseCaseCount } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { runWorkloadPlan, WORKLOADS, type WorkloadSize } from '../src/index.ts'
import { runModule } from './host.ts'

describe.each([...WORKLOADS.values()])('$name', (workload) => {
  it.each(['small', 'default'] as const)('SIM-1 gives its known answer at size %s', async (size) => {
    const campaign = await run(size)
    expect(campaign.answer).toBe(workload.expected(size))
    expect(campaign.largestRound).toBeLessThanOrEqual(size === 'small' ? 4 : 16)
    expect(campaign.largestOutput).toBeLessThanOrEqual(workload.resources.outputBytes)
  })

  for (const size of chooseCaseCount<WorkloadSize[]>([], ['full']))
    it('SIM-1 gives its known answer at full size', { timeout: 1_200_000 }, async () => {
      expect((await run(size)).answer).toBe(workload.expected(size))
    })

  it('CMP-1 generates the same inputs every time', async () => {
    const [one, other] = [workload.plan('small').next(), workload.plan('small').next()]
    expect(one).toEqual(other)
  })

  it('CMP-1 rejects outputs that a correct task cannot produce', () => {
    const plan = workload.plan('small')
    const inputs = plan.next().value as readonly Uint8Array[]
    const garbage = inputs.map(() => Uint8Array.of(0xff, 0, 1))
    expect(() => plan.next(garbage)).toThrow(expect.objectContaining({ code: 'workloads/bad-output' }))
  })

  async function run(size: WorkloadSize) {
    let largestRound = 0
    let largestOutput = 0
    const answer = await runWorkloadPlan(workload.plan(size), async (inputs) => {
      largestRound = Math.max(largestRound, inputs.length)
      const outputs = []
      for (const input of inputs) outputs.push((await runModule(workload.moduleName, input)).output)
      largestOutput = Math.max(largestOutput, ...outputs.map((output) => output.byteLength))
      return outputs
    })
    return { answer, largestRound, largestOutput }
  }
})
