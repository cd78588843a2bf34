import { benchmarkSize } from '@askee/core/testing'
import {
  CHEATING_SCENARIOS,
  measureReplication,
  REPLICATION_POLICIES,
} from '../../packages/requester/bench/adaptive.ts'
import { measureCoordination } from '../../packages/requester/bench/coordination.ts'
import { forkWorkers } from './coordination-workers.ts'
import { libp2pMeshFactory } from './libp2p-factory.ts'
import type { BenchmarkResult, ProgressLogger } from './measure.ts'
import { withEncryptedSessions } from './sealed-factory.ts'
import { median } from './statistics.ts'

const TASKS = benchmarkSize(1_000, 10)

/** M-1: the tasks that a requester coordinates in a second of its own CPU time. */
export async function measureCoordinatorThroughput(log: ProgressLogger): Promise<BenchmarkResult> {
  log('M-1: coordinating empty tasks over libp2p …')
  const measure = async (tasks: number): Promise<number> =>
    (await measureCoordination(withEncryptedSessions(libp2pMeshFactory()), tasks, forkWorkers))
      .tasksPerCpuSecond
  const runs: number[] = []
  for (let i = 0; i < benchmarkSize(3, 1); i++) runs.push(await measure(TASKS))
  log('M-1: control …')
  return {
    id: 'M-1',
    what: 'verified empty tasks for each CPU second of the requester, with 3 replicas',
    value: median(runs),
    unit: '/s',
    least: 500,
    aim: 1_500,
    better: 'higher',
    references: [
      { what: "BOINC's server (literature)", value: 102 },
      { what: 'the slowest run', value: Math.min(...runs) },
    ],
    control: { what: 'a job of one task', value: await measure(1) },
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
