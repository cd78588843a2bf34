import { chooseCaseCount } from '@askee/core/testing'
import { HOUR, MIB, MINUTE, SECOND } from '@askee/core/units'
import { describe, expect, it } from 'vitest'
import { runScenario, type Scenario } from '../src/mesh/scenario.ts'

function createJob(at: number, count: number, cpuTime: number, firstId = 0): Scenario['jobs'][number] {
  const tasks = Array.from({ length: count }, (_, i) => ({
    id: firstId + i,
    cpuTime,
    memoryBytes: 20 * MIB,
    crashes: false,
  }))
  return { at, tasks, timeLimit: 8 * HOUR, f: 1, assurance: 'audited' }
}

/** The duration of the last job on machines with 64 CPUs in all, for a researcher with two. */
async function measure(machines: number, isOwn: boolean, jobs: Scenario['jobs']): Promise<number> {
  const volunteers = Array.from({ length: machines }, () => ({ slots: 64 / machines, joinsAt: 0 }))
  const result = await runScenario({
    ...{
      seed: 2,
      tick: 20 * SECOND,
      faults: [],
      deadline: 48 * HOUR,
      researcher: { cpus: 2 },
      volunteers,
      jobs,
    },
    ...(isOwn && { admission: { mode: 'invited', own: [...volunteers.keys()], outsiders: [] } }),
  })
  expect(result.world.violation?.message).toBeUndefined()
  const last = result.jobs.at(-1)
  return Number(last?.end?.at) - Number(last?.submittedAt)
}

describe('the referee', { timeout: 10 * MINUTE }, () => {
  it.each([
    ['one own machine', 1, true, chooseCaseCount(192, 384)],
    ['two volunteers', 2, false, 384],
  ])('CMP-22 lets %s finish about as soon as four with the same CPUs', async (_, machines, isOwn, tasks) => {
    const jobs = [createJob(2 * MINUTE, tasks, 5 * MINUTE)]
    expect(await measure(machines, isOwn, jobs)).toBeLessThan(1.5 * (await measure(4, isOwn, jobs)))
  })

  it('CMP-22 audits a short job while the audits of two long ones run', async () => {
    const long = [100, 200].map((firstId) => createJob(2 * MINUTE, 24, HOUR, firstId))
    expect(await measure(1, true, [...long, createJob(70 * MINUTE, 24, SECOND)])).toBeLessThan(2 * MINUTE)
  })
})
