import { locateNativeBinaries } from '@askee/sandbox'
import { describe, expect, it } from 'vitest'
import { compileModules } from '../../fixtures/modules.ts'
import {
  expectCorrectReport,
  QUICK_WORKLOAD_ARGS,
  runSimulateCommand,
  SIMULATION_TIMEOUT_MS,
} from '../../fixtures/simulation.ts'

/** In all tests but one, a faulty node misbehaves in a single way. */
describe('askee simulate with faults', () => {
  it.each(['liar,copier', 'colluder'])(
    'CMP-3 accepts no wrong result when two of seven nodes cheat as %s, and accuses only them',
    async (faults) => {
      const { code, report } = await runSimulateCommand(
        '--nodes',
        '7',
        '--faulty',
        '2',
        '--faults',
        faults,
        ...QUICK_WORKLOAD_ARGS,
      )
      expectCorrectReport(report)
      expect(code).toBe(0)
      expect(report.f).toBe(2)
      expect(report.accused).toHaveLength(2)
    },
    SIMULATION_TIMEOUT_MS,
  )

  it(
    'CMP-4 finishes without accusations when, of seven nodes, one crashes, one is silent and one is slow',
    async () => {
      const failing = ['--nodes', '7', '--faulty', '3', '--faults', 'crasher,silent,slow']
      const { code, report } = await runSimulateCommand(...failing, ...QUICK_WORKLOAD_ARGS)
      expectCorrectReport(report)
      expect(code).toBe(0)
      expect(report.accused).toEqual([])
    },
    SIMULATION_TIMEOUT_MS,
  )

  it(
    'CMP-3 gives correct results when all kinds of misbehaving nodes occur together',
    async () => {
      const { code, report } = await runSimulateCommand(
        '--nodes',
        '7',
        '--faulty',
        '2',
        ...QUICK_WORKLOAD_ARGS,
      )
      expectCorrectReport(report)
      expect(code).toBe(0)
    },
    SIMULATION_TIMEOUT_MS,
  )

  it(
    'CMP-5 under adaptive assurance, accepts no wrong result from a trusted node that starts to cheat',
    async () => {
      const turning = ['--nodes', '7', '--faulty', '1', '--faults', 'turncoat', '--rounds', '20']
      const { code, report } = await runSimulateCommand(
        ...turning,
        '--assurance',
        'adaptive',
        '--workload',
        'primes',
      )
      expectCorrectReport(report)
      expect(code).toBe(0)
      expect(report.accused).toHaveLength(1)
      // About the first 28 results of each node are replicated, until it reaches the reputation floor.
      expect(report.replicasPerTask).toBeLessThan(1.8)
    },
    SIMULATION_TIMEOUT_MS,
  )

  it(
    'CMP-3 TRU-5 accepts no wrong result from a cheater that rejoins under new identities',
    async () => {
      const returning = ['--nodes', '6', '--faulty', '1', '--faults', 'returner', '--rounds', '40']
      const { code, report } = await runSimulateCommand(
        ...returning,
        '--assurance',
        'adaptive',
        '--workload',
        'primes',
      )
      expectCorrectReport(report)
      expect(code).toBe(0)
      expect(report.workers.filter(({ faults }) => faults.length > 0).length).toBeGreaterThan(1)
    },
    SIMULATION_TIMEOUT_MS,
  )

  it(
    'CMP-12 detects that five of seven nodes collude, although the campaign is set to tolerate only one',
    async () => {
      const colluding = ['--nodes', '7', '--faulty', '5', '--f', '1', '--faults', 'colluder']
      const { code, report } = await runSimulateCommand(...colluding, '--workload', 'primes')
      expectCorrectReport(report)
      expect([code, report.accused.length]).toEqual([0, 5])
    },
    SIMULATION_TIMEOUT_MS,
  )

  it(
    'CMP-3 control: with more than f cheaters and no referee, wrong results are accepted or tasks stay undecided',
    async () => {
      const { code, report } = await runSimulateCommand(
        '--nodes',
        '7',
        '--faulty',
        '5',
        '--f',
        '1',
        '--faults',
        'colluder',
        '--no-referee',
        '--workload',
        'primes',
      )
      const harm = report.workloads.reduce((sum, w) => sum + w.wrongAccepted + w.undecided, 0)
      expect(harm).toBeGreaterThan(0)
      expect(code).toBe(1)
    },
    SIMULATION_TIMEOUT_MS,
  )

  it.skipIf('missing' in locateNativeBinaries())(
    'CMP-3 has both engines agree on every task of a diverse simulation',
    async () => {
      const modules = await compileModules(['echo'])
      const inputs = ['one', 'two', 'three', 'four'].map((text) =>
        modules.file(text, new TextEncoder().encode(text)),
      )
      const args = ['--module', modules.path('echo'), ...inputs.flatMap((input) => ['--input', input])]
      const { code, report } = await runSimulateCommand('--nodes', '4', '--engines', 'diverse', ...args)
      const [workload] = report.workloads
      expect(workload).toMatchObject({ accepted: 4, undecided: 0, wrongAccepted: 0, singleEngine: 0 })
      expect(workload?.engines.wasmtime).toBeGreaterThanOrEqual(4)
      expect(workload?.engines.v8).toBeGreaterThanOrEqual(4)
      expect(report).toMatchObject({ engines: 'diverse', executor: 'mixed', honestAccused: 0 })
      expect(code).toBe(0)
      modules.remove()
    },
    SIMULATION_TIMEOUT_MS,
  )
})
