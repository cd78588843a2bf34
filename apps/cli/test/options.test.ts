import { errorCode } from '@askee/core'
import { FAULT_KINDS } from '@askee/simulator/faults'
import { describe, expect, it } from 'vitest'
import { toExecutionLimits } from '../src/commands/limits.ts'
import {
  faultsByNode,
  honestNodeShortageWarning,
  parseSimulationOptions,
  selectNodeExecutor,
} from '../src/simulate/options.ts'
import { parseVirtualMeshOptions } from '../src/simulate/virtual/options.ts'

const limits = toExecutionLimits({ fuel: 1, memoryMb: 1, outputKb: 1, wallSeconds: 1 })
const known = ['primes', 'n-queens']
const given = { nodes: 7, faulty: 0, seed: 1 }

function codeOf(body: () => unknown): string | undefined {
  try {
    body()
    return undefined
  } catch (error) {
    return errorCode(error)
  }
}

describe('options of the simulation', () => {
  it('SIM-1 f defaults to the number of faulty nodes, but is at least 1', () => {
    expect(parseSimulationOptions(given, known, limits).f).toBe(1)
    expect(parseSimulationOptions({ ...given, faulty: 3 }, known, limits).f).toBe(3)
    expect(parseSimulationOptions({ ...given, faulty: 3, f: 1 }, known, limits).f).toBe(1)
    expect(parseSimulationOptions(given, known, limits).workloads).toEqual(known)
  })

  it('SIM-1 nodes alternate between the two engines if results need both', () => {
    const of = (engines: 'any' | 'diverse'): string[] => {
      const options = parseSimulationOptions({ ...given, engines }, known, limits)
      return [0, 1, 2, 3].map((node) => selectNodeExecutor(options, node))
    }
    expect(of('any')).toEqual(['best', 'best', 'best', 'best'])
    expect(of('diverse')).toEqual(['native', 'v8', 'native', 'v8'])
  })

  it('SIM-1 conflicting options are rejected', () => {
    const contradictions: Parameters<typeof parseSimulationOptions>[0][] = [
      { ...given, faulty: 8 },
      { ...given, nodes: 2, f: 2 },
      { ...given, module: ['a.wasm'], workload: ['primes'] },
      { ...given, input: ['a'] },
      { ...given, engines: 'diverse', executor: 'portable' },
      { ...given, engines: 'diverse', nodes: 1, f: 0 },
      { ...given, workload: ['nonsense'] },
    ]
    for (const options of contradictions)
      expect(codeOf(() => parseSimulationOptions(options, known, limits))).toBe('cli/usage')
  })

  it('SIM-2 the number of faulty nodes can be a percentage', () => {
    const many = {
      ...given,
      nodes: 100_000,
      faulty: { percent: 30 },
      hours: 0.5,
      assurance: 'strict',
    } as const
    expect(parseVirtualMeshOptions(many)).toMatchObject({ faulty: 30_000, f: 1, span: 1_800_000 })
    expect(codeOf(() => parseSimulationOptions(many, known, limits))).toBe('cli/usage')
    expect(codeOf(() => parseVirtualMeshOptions({ ...many, nodes: 5, f: 5 }))).toBe('cli/usage')
    const crowd = { requesters: 1, maxConnections: 50_000 }
    expect(parseVirtualMeshOptions({ ...many, ...crowd })).toMatchObject(crowd)
    expect(codeOf(() => parseVirtualMeshOptions({ ...many, requesters: 40_000 }))).toBe('cli/usage')
    expect(codeOf(() => parseVirtualMeshOptions({ ...many, maxConnections: 2 }))).toBe('cli/usage')
    expect(codeOf(() => parseVirtualMeshOptions({ ...many, faults: ['returner'] }))).toBe('cli/usage')
    expect(parseSimulationOptions({ ...given, faulty: { percent: 30 } }, known, limits).faulty).toBe(2)
  })

  it('SIM-1 every requested fault is assigned to some node', () => {
    for (const faulty of [1, 2, 3, 6, 9]) {
      const nodes = faultsByNode({ faulty, faults: FAULT_KINDS })
      expect(nodes).toHaveLength(faulty)
      expect(new Set(nodes.flat())).toEqual(new Set(FAULT_KINDS))
      expect(nodes.every((kinds) => kinds.length > 0)).toBe(true)
    }
    expect(faultsByNode({ faulty: 2, faults: ['liar'] })).toEqual([['liar'], ['liar']])
    expect(faultsByNode({ faulty: 0, faults: FAULT_KINDS })).toEqual([])
  })
})

it('SIM-1 a warning suggests a node count when too few nodes are honest to decide a task', () => {
  expect(honestNodeShortageWarning({ nodes: 7, faulty: 4, f: 4 })).toMatch(
    /5 equal answers, but only 3 of 7 .* --nodes 9/,
  )
  expect(honestNodeShortageWarning({ nodes: 8, faulty: 4, f: 4 })).not.toBeNull()
  expect(honestNodeShortageWarning({ nodes: 9, faulty: 4, f: 4 })).toBeNull()
})
