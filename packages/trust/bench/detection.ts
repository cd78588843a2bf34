import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import {
  applyObservation,
  detectAnomalies,
  initialTrustState,
  medianOf,
  type Observation,
  observerCount,
  type ReportMatrix,
  type TrustState,
} from '@askee/trust'

/** Observations that each observer makes of a node before it reports. */
const SEEN = 10
/** Every tenth node gives wrong results. */
const FAULTY = 10

/** Builds one trust state for each pair of node and observer. */
function buildStates(nodes: number, partners: number): TrustState[] {
  const states: TrustState[] = []
  for (let i = 0; i < nodes; i++) {
    const result: Observation = i % FAULTY === 0 ? 'wrong' : 'right'
    for (let partner = 0; partner < partners; partner++) {
      let state = initialTrustState(0)
      for (let seen = 0; seen < SEEN; seen++) state = applyObservation(state, result, seen)
      states.push(state)
    }
  }
  return states
}

function reportsOf(states: readonly TrustState[], partners: number): ReportMatrix {
  const from = Uint32Array.from({ length: states.length / partners + 1 }, (_, i) => i * partners)
  const good = Float64Array.from(states, ({ evidence }) => evidence.accuracy.good)
  return { from, good, bad: Float64Array.from(states, ({ evidence }) => evidence.accuracy.bad) }
}

/** Quadratic baseline: each node's median distance from all other nodes. */
function pairwise({ from, good, bad }: ReportMatrix): Float64Array {
  const nodes = from.length - 1
  const shares = Float64Array.from({ length: nodes }, (_, i) => {
    const [start, end] = [from[i] as number, from[i + 1] as number]
    const medianGood = medianOf(good.slice(start, end))
    const medianBad = medianOf(bad.slice(start, end))
    return medianBad / Math.max(1, medianGood + medianBad)
  })
  return shares.map((own) => medianOf(shares.map((other) => Math.abs(own - other))))
}

/** Median CPU time of one call, in milliseconds. */
function timeOf(run: () => unknown, times: number): number {
  run()
  const took = Float64Array.from({ length: times }, () => {
    const before = process.cpuUsage()
    run()
    const { user, system } = process.cpuUsage(before)
    return (user + system) / 1000
  })
  return medianOf(took)
}

/** Log-log slope of time against node count: 1 is linear, 2 is quadratic. */
function slope(few: number, many: number, times: number): number {
  return Math.log(times) / Math.log(many / few)
}

export interface DetectionFigures {
  /** CPU milliseconds per observation among 500 nodes, including the zone decision. */
  readonly observation: number
  readonly pairwise: number
  /** The same figure if all nodes were re-evaluated at every observation. */
  readonly anew: number
  /** Log-log slope between 1,000 and 100,000 nodes. */
  readonly slope: number
  /** Slope of the quadratic baseline, between 1,000 and 4,000 nodes. */
  readonly pairwiseSlope: number
}

/** Measures M-9, the cost of anomaly detection. Takes about ten seconds. */
export function measureDetection(): DetectionFigures {
  const partners = observerCount(500)
  const observations = 500 * partners * SEEN
  const reports = reportsOf(buildStates(500, partners), partners)
  const folding = timeOf(() => buildStates(500, partners), 5)
  const detecting = timeOf(() => detectAnomalies(reports), 50)
  const at = (nodes: number): ReportMatrix => {
    const of = observerCount(nodes)
    // Repeat a small sample of trust states, because only detection is timed.
    const sample = reportsOf(buildStates(FAULTY, of), of)
    const repeated = (values: Float64Array) =>
      Float64Array.from({ length: nodes * of }, (_, i) => values[i % values.length] as number)
    const from = Uint32Array.from({ length: nodes + 1 }, (_, i) => i * of)
    return { from, good: repeated(sample.good), bad: repeated(sample.bad) }
  }
  const [small, large, middle] = [at(1000), at(100_000), at(4000)]
  return {
    observation: (folding + detecting) / observations,
    pairwise: (folding + timeOf(() => pairwise(reports), 5)) / observations,
    anew: folding / observations + detecting,
    slope: slope(
      1000,
      100_000,
      timeOf(() => detectAnomalies(large), 5) / timeOf(() => detectAnomalies(small), 50),
    ),
    pairwiseSlope: slope(1000, 4000, timeOf(() => pairwise(middle), 1) / timeOf(() => pairwise(small), 5)),
  }
}

/**
 * Measures M-10: megabytes of trust state for 1,000 nodes, with `observerCount` observers each and with 500.
 */
export function measureMemory(): { readonly partners: number; readonly half: number } {
  return { partners: megabytes(observerCount(1000)), half: megabytes(500) }
}

function megabytes(partners: number): number {
  setFlagsFromString('--expose-gc')
  const collect: () => void = runInNewContext('gc')
  collect()
  const before = process.memoryUsage().heapUsed
  const held = buildStates(1000, partners)
  collect()
  const taken = process.memoryUsage().heapUsed - before
  return held.length > 0 ? taken / 1e6 : 0
}
