import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type CompiledTestModules, compileModules } from '../../fixtures/modules.ts'
import { expectCorrectReport, runSimulateCommand, SIMULATION_TIMEOUT_MS } from '../../fixtures/simulation.ts'

describe('askee simulate', () => {
  it(
    'SIM-1 CMP-3 computes every workload correctly on real agents, and accuses only the cheater',
    async () => {
      // Two honest nodes outvote one cheater, and each extra node would compile every program again.
      const { code, report } = await runSimulateCommand('--nodes', '3', '--faulty', '1', '--faults', 'liar')
      expectCorrectReport(report)
      expect(code).toBe(0)
      expect(report.workloads.length).toBeGreaterThanOrEqual(8)
      expect(report).toMatchObject({ nodes: 3, faulty: 1, f: 1 })
      expect(report.accused).toHaveLength(1)
      for (const { name, replicasPerTask } of report.workloads) {
        // f + 1 matching results decide a task, or one result if the workload has a checker.
        expect(replicasPerTask, name).toBeGreaterThanOrEqual(name === 'factors' ? 1 : 2)
      }
      expect(report.tasksPerSecond).toBeGreaterThan(0)
      expect(BigInt(report.workloads[0]?.fuel ?? 0)).toBeGreaterThan(0n)
    },
    SIMULATION_TIMEOUT_MS,
  )
})

describe('askee simulate with a custom module', () => {
  let modules: CompiledTestModules
  beforeAll(async () => {
    modules = await compileModules(['traps', 'endless', 'flood', 'hungry', 'echo'])
  })
  afterAll(() => modules.remove())

  it(
    'WSM-1 SIM-1 all replicas agree on tasks that trap, loop forever, flood the output or grow their memory',
    async () => {
      const names = ['traps', 'endless', 'flood', 'hungry', 'echo']
      const inputs = ['one', 'two'].map((text) => modules.file(text, new TextEncoder().encode(text)))
      const { code, report, stderr } = await runSimulateCommand(
        ...['--nodes', '4'],
        ...names.flatMap((name) => ['--module', modules.path(name)]),
        ...inputs.flatMap((input) => ['--input', input]),
        // A hundredth of the default: an endless loop takes all of it.
        ...['--fuel', '100000000'],
      )
      expect(code).toBe(0)
      expect(report.workloads.map(({ name }) => name)).toEqual(names.map(modules.path))
      // Three nodes decide a task, so the first result does not wait for the fourth node.
      expect(stderr).toMatch(
        /computing on 3 computers.*[1-9]\d* of \d+ tasks accepted.*computing on 4 computers/s,
      )
      const [traps, endless, flood, hungry, echo] = report.workloads.map((workload) => {
        expect(workload).toMatchObject({ expected: null, actual: null, undecided: 0, wrongAccepted: 0 })
        return workload.results ?? []
      })
      const twice = (result: object) => [result, result]
      expect(traps).toMatchObject(twice({ output: '41', trap: 'divide-by-zero' }))
      expect(endless).toEqual(twice({ output: '', trap: 'out-of-fuel', fuel: '100000000' }))
      expect(flood).toMatchObject(twice({ trap: 'output-too-large' }))
      expect(flood?.[0]?.output.length).toBe(2 * 1024 * 1024)
      // 256 MiB are allowed: 1 page and then 64 at a time, as long as they fit into 4096 pages.
      expect(hungry).toMatchObject(twice({ output: 'c10f0000', trap: null }))
      const outputs = echo?.map((result) => Buffer.from(result?.output ?? '', 'hex').toString())
      expect(outputs).toEqual(['one', 'two'])
    },
    SIMULATION_TIMEOUT_MS,
  )
})
