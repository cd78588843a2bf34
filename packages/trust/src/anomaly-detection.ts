import { lowerMedianInPlace, robustMedian } from './committees.ts'
import { anomalyScore, TOLERATED_ERROR_RATE } from './zones.ts'

/**
 * The good and bad counts that observers reported, in compressed sparse row form. The counts about node i start at index
 * `from[i]` and end before `from[i + 1]`.
 */
export interface ObserverReportMatrix {
  readonly from: Uint32Array
  readonly good: Float64Array
  readonly bad: Float64Array
}

/**
 * How many observers report on each node in a mesh of n nodes: about 3·log₂ n. With that many, liars are rarely the majority of a
 * node's observers, and the total cost is O(n log n). The count is rounded up to an even number, so that liars need more than
 * half of the observers to decide the median.
 * @deprecated Unused: every requester reports on its own volunteers.
 */
export function observersPerNode(nodes: number): number {
  return Math.min(nodes - 1, 2 * Math.ceil(1.5 * Math.log2(nodes)))
}

/** Outlier threshold, in median absolute deviations. Of a normal distribution, 0.1 % lies beyond it. */
const OUTLIER_THRESHOLD = 4.6

/**
 * Computes each node's anomaly score, from 0 to 1. The score is based on medians, so a minority of false reports has no effect.
 * An error rate that is typical of the whole mesh is not anomalous. Takes O(n log n) with `observersPerNode` observers per node.
 * @deprecated Unused: `TrustStore` scores each node when it is observed.
 */
export function computeAnomalyScores({ from, good, bad }: ObserverReportMatrix): Float64Array {
  const nodes = from.length - 1
  const goodMedians = new Float64Array(nodes)
  const badMedians = new Float64Array(nodes)
  const errorRates = new Float64Array(nodes)
  let scratch = new Float64Array(0)
  const median = (values: Float64Array): number => {
    if (values.length > scratch.length) scratch = new Float64Array(2 * values.length)
    scratch.set(values)
    return lowerMedianInPlace(scratch.subarray(0, values.length))
  }
  for (let i = 0; i < nodes; i++) {
    const [start, end] = [from[i] as number, from[i + 1] as number]
    const goodMedian = median(good.subarray(start, end))
    const badMedian = median(bad.subarray(start, end))
    goodMedians[i] = goodMedian
    badMedians[i] = badMedian
    errorRates[i] = badMedian / Math.max(1, goodMedian + badMedian)
  }
  const typicalRate = robustMedian(errorRates.slice())
  const spread = robustMedian(errorRates.map((rate) => Math.abs(rate - typicalRate)))
  const tolerated = Math.min(0.5, Math.max(TOLERATED_ERROR_RATE, typicalRate + OUTLIER_THRESHOLD * spread))
  return errorRates.map((_, i) =>
    anomalyScore({ good: goodMedians[i] as number, bad: badMedians[i] as number }, tolerated),
  )
}
