import { benchmarkSize } from '@askee/core/testing'
import { measurePartnerMemory } from '../../packages/behavior/bench/markers.ts'
import { measureDetectionCost, measureTrustStoreSize } from '../../packages/trust/bench/detection.ts'
import type { BenchmarkResult, ProgressLogger } from './measure.ts'

/** M-9: cost of detecting nodes that return wrong results, and how it scales. */
export function measureFaultDetection(log: ProgressLogger): BenchmarkResult[] {
  log('M-9: detecting nodes that return wrong results …')
  const { observation, anew, slope, anewSlope } = measureDetectionCost()
  return [
    {
      id: 'M-9',
      what: 'CPU time per observation among 500 nodes, including its zone and the notices to a follower',
      value: observation,
      unit: 'ms',
      least: 0.03,
      aim: 0.005,
      better: 'lower',
      references: [],
      control: { what: 'all nodes re-evaluated at every observation', value: anew },
    },
    {
      id: 'M-9',
      what: 'growth of its time from 1,000 to 100,000 nodes (exponent)',
      value: slope,
      unit: '',
      least: 1.1,
      aim: 1.05,
      better: 'lower',
      references: [],
      control: { what: 'all nodes re-evaluated at every observation, to 100', value: anewSlope },
    },
  ]
}

/** M-10: memory for trust state. */
export function measureTrustStateMemory(log: ProgressLogger): BenchmarkResult {
  log('M-10: trust state …')
  return {
    id: 'M-10',
    what: 'memory for the trust records of 1,000 nodes',
    value: measureTrustStoreSize(benchmarkSize(1000, 10)),
    unit: 'MB',
    least: 100,
    aim: 50,
    better: 'lower',
    references: [],
    control: { what: '100,000 nodes', value: measureTrustStoreSize(benchmarkSize(100_000, 10)) },
  }
}

/** M-10: memory that an agent uses to track its partners' behavior, for detecting impostors. */
export async function measureBehaviorTrackingMemory(log: ProgressLogger): Promise<BenchmarkResult> {
  log('M-10: behavioral state …')
  return {
    id: 'M-10',
    what: 'memory for the behavior of 1,000 partners',
    value: await measurePartnerMemory(benchmarkSize(1000, 10)),
    unit: 'MB',
    least: 100,
    aim: 50,
    better: 'lower',
    references: [],
    control: { what: '20,000 partners', value: await measurePartnerMemory(benchmarkSize(20_000, 10)) },
  }
}
