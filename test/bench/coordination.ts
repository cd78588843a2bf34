import { benchmarkSize } from '@askee/core/testing'
import {
  CHEATING_SCENARIOS,
  measureReplication,
  REPLICATION_POLICIES,
} from '../../packages/compute/bench/adaptive.ts'
import { createMemoryMeshFactory, measureCoordination } from '../../packages/compute/bench/coordination.ts'
import { libp2pMeshFactory, withRequestDelay } from './libp2p-factory.ts'
import type { BenchmarkResult, ProgressLogger } from './measure.ts'
import { withEncryptedSessions } from './sealed-factory.ts'
import { median } from './statistics.ts'

const TASKS = benchmarkSize(1_000, 10)

/** M-1: throughput of the task coordinator. */
export async function measureCoordinatorThroughput(log: ProgressLogger): Promise<BenchmarkResult> {
  log('M-1: coordinating empty tasks over libp2p …')
  const runs: number[] = []
  const unsealed: number[] = []
  const inMemory: number[] = []
  for (let i = 0; i < benchmarkSize(3, 1); i++) {
    runs.push((await measureCoordination(withEncryptedSessions(libp2pMeshFactory()), TASKS)).tasksPerSecond)
    unsealed.push((await measureCoordination(libp2pMeshFactory(), TASKS)).tasksPerSecond)
    inMemory.push((await measureCoordination(createMemoryMeshFactory(), TASKS)).tasksPerSecond)
  }
  log('M-1: control …')
  const slow = await measureCoordination(
    withEncryptedSessions(libp2pMeshFactory(withRequestDelay(benchmarkSize(2_000, 10)))),
    TASKS / 10,
  )
  return {
    id: 'M-1',
    what: 'verified empty tasks a second, 3 replicas, journal on disk, sealed sessions, one process',
    value: median(runs),
    unit: '/s',
    least: 500,
    aim: 3_000,
    better: 'higher',
    references: [
      { what: 'the same without sessions', value: median(unsealed) },
      { what: 'without a network', value: median(inMemory) },
      { what: "BOINC's server (literature)", value: 102 },
    ],
    control: { what: 'every request 2 s late', value: slow.tasksPerSecond },
  }
}

/** M-2: replicas that adaptive replication needs per result. */
export function measureReplicasPerResult(log: ProgressLogger): BenchmarkResult {
  log('M-2: replicas per result …')
  const {
    strict,
    adaptive,
    "BOINC's": boinc,
    'adaptive, no result on one word': twice,
  } = REPLICATION_POLICIES
  for (const [conduct, bad] of CHEATING_SCENARIOS) {
    const wrong = Object.entries(REPLICATION_POLICIES).map(
      ([name, rule]) => `${name} ${measureReplication(rule, conduct, bad).wrong}`,
    )
    log(`  wrong results accepted, ${bad} of 20 nodes ${conduct}: ${wrong.join('; ')}`)
  }
  return {
    id: 'M-2',
    what: 'replicas per result, f = 1, 100 tasks for each of 20 nodes, one of which starts to cheat; simulated',
    value: measureReplication(adaptive, 'turncoat', 1).replicas,
    unit: '',
    least: 1.2,
    aim: 1.05,
    better: 'lower',
    references: [
      { what: "BOINC's adaptive replication", value: measureReplication(boinc, 'turncoat', 1).replicas },
      { what: 'strict', value: measureReplication(strict, 'turncoat', 1).replicas },
    ],
    control: {
      what: 'at least two replicas for every result',
      value: measureReplication(twice, 'turncoat', 1).replicas,
    },
  }
}
