import { benchmarkSize } from '@askee/core/testing'
import { measureSenderInterleaving } from '../../packages/behavior/bench/markers.ts'
import { measureRelationshipStore } from '../../packages/personality/bench/keeping.ts'
import type { BenchmarkResult, ProgressLogger } from './measure.ts'

const PERSONALITIES = benchmarkSize(10_000, 20)
const ACTIVE = benchmarkSize(500, 5)
const PARTNERS = benchmarkSize(100, 2)

/** PER-4: how often a personality's record of a partner is found in the in-memory cache. */
export function measureRelationshipCache(log: ProgressLogger): BenchmarkResult {
  log(`PER-4: creating and storing ${PERSONALITIES} personalities …`)
  const { kept, each, hits, scattered } = measureRelationshipStore(PERSONALITIES, ACTIVE)
  log(`  ${kept} read back; ${each.toFixed(2)} ms of CPU time each`)
  return {
    id: 'PER-4',
    what: `relationships found in memory, with ${PERSONALITIES} stored and ${ACTIVE} active`,
    value: kept === PERSONALITIES ? hits : 0,
    unit: '%',
    least: 90,
    aim: 94,
    better: 'higher',
    references: [],
    control: { what: 'all of them active', value: scattered },
  }
}

/** BEH-4: CPU time of the impostor checks when many senders' messages are mixed, compared with messages sorted by sender. */
export async function measureInterleavedVerification(log: ProgressLogger): Promise<BenchmarkResult> {
  log('BEH-4: verifying behavior in arrival order, and sorted by sender …')
  const { mixed, unprepared } = await measureSenderInterleaving(PARTNERS)
  return {
    id: 'BEH-4',
    what: `CPU time for the behavior of ${PARTNERS} partners' messages in arrival order ÷ sorted by sender`,
    value: mixed,
    unit: '×',
    least: 2,
    aim: 1.2,
    better: 'lower',
    references: [{ what: 'sorted', value: 1 }],
    control: { what: 'nothing precomputed per partner', value: unprepared },
  }
}
