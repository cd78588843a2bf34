import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { askee, runAskeeAndInterrupt } from '../../fixtures/askee.ts'
import { type CompiledTestModules, compileModules } from '../../fixtures/modules.ts'
import { expectCorrectReport, runSimulateCommand, SIMULATION_TIMEOUT_MS } from '../../fixtures/simulation.ts'

it(
  'SIM-1 CMP-3 askee simulate computes the known answer on real agents, and accuses only the cheater',
  async () => {
    // Two honest nodes outvote one cheater.
    const lying = ['--nodes', '3', '--faulty', '1', '--faults', 'liar']
    const { code, report } = await runSimulateCommand(...lying, '--workload', 'primes')
    expectCorrectReport(report)
    expect(code).toBe(0)
    expect(report).toMatchObject({ nodes: 3, faulty: 1, f: 1, workloads: [{ name: 'primes' }] })
    expect(report.accused).toHaveLength(1)
    // f + 1 equal answers decide.
    expect(report.replicasPerTask).toBeGreaterThanOrEqual(2)
  },
  SIMULATION_TIMEOUT_MS,
)

it(
  'SIM-1 CLI-1 after Ctrl-C, askee simulate reports that it was interrupted, not that an agent is missing',
  async () => {
    const { code, stderr } = await runAskeeAndInterrupt(['simulate', '--nodes', '2'], 'starting')
    expect(stderr).toContain('askee: simulate/interrupted: interrupted; there is no verdict')
    expect(code).toBe(1)
  },
  SIMULATION_TIMEOUT_MS,
)

it('GOV-3 askee simulate --scenario day exits with 0 if the simulated computing hours match the rules', async () => {
  const { code, stdout } = await askee(['simulate', '--scenario', 'day', '--seed', '7', '--json'])
  const { computedHours, expectedHours, intervals } = JSON.parse(stdout)
  expect([code, computedHours]).toEqual([0, expect.closeTo(expectedHours, 1)])
  expect(intervals[0]).toEqual({
    from: expect.any(Number),
    to: expect.any(Number),
    state: 'working',
    reasons: ['rules/away'],
  })
})

describe('askee simulate with a custom module', () => {
  let modules: CompiledTestModules
  beforeAll(async () => {
    modules = await compileModules(['greedy', 'echo'])
  })
  afterAll(() => modules.remove())

  it(
    'CMP-3 refuses a diverse simulation if only one engine is available, and names the missing one',
    async () => {
      const nowhere = { ASKEE_NATIVE_DIR: modules.path('echo') }
      const { code, stdout, stderr } = await askee(['simulate', '--json', '--engines', 'diverse'], nowhere)
      expect(code).toBe(1)
      expect(JSON.parse(stdout).error).toMatchObject({
        code: 'simulate/engines',
        message: expect.stringContaining('only v8'),
      })
      expect(stderr).not.toContain('starting')
    },
    SIMULATION_TIMEOUT_MS,
  )

  it(
    'WSM-2 reports why a module fails admission, without starting any agent',
    async () => {
      for (const [file, code] of [
        [modules.path('greedy'), 'wasm/memory-limit'],
        [modules.file('garbage.wasm', new Uint8Array([1, 2, 3])), 'wasm/malformed'],
      ] as const) {
        const { code: exit, stdout, stderr } = await askee(['simulate', '--json', '--module', file])
        expect(exit).toBe(1)
        expect(JSON.parse(stdout)).toMatchObject({ error: { code } })
        expect(stderr).not.toContain('starting')
      }
    },
    SIMULATION_TIMEOUT_MS,
  )
})
