import type { Fuel } from '@askee/core'
import { isSameTracePoint, MAX_TRACE_POINTS, type TracePoint } from '../trace.ts'

/** One value for each of the two nodes in a dispute. */
export type Pair<T> = readonly [T, T]

/** The interval in which two runs of a task diverge: from a state they agree on to a point where they differ. */
export interface DivergenceInterval {
  /** The last state that both nodes agree on, or null for the start of the task. */
  readonly from: TracePoint | null
  readonly until: Pair<TracePoint>
  /** Set when bisection cannot continue, because the nodes' latest trace points contradict those that they reported earlier. */
  readonly isClosed?: true
}

/** Returns the fuel values at which to query both nodes next; empty if the interval cannot be narrowed further. */
export function nextBisectionPoints({ from, until, isClosed }: DivergenceInterval): Fuel[] {
  const first = (from?.reached ?? 0n) + 1n
  const [one, other] = until
  // A task may use far less fuel than its limit.
  // biome-ignore lint/complexity/useMathMinMax: Math.max does not take bigints
  const used = one.reached > other.reached ? one.reached : other.reached
  const end = one.end && other.end && used < one.at ? used + 1n : one.at
  const span = end - first
  if (isClosed || span <= 0n) return []
  const count = BigInt(MAX_TRACE_POINTS)
  const points = Array.from({ length: MAX_TRACE_POINTS }, (_, i) => first + (span * BigInt(i)) / count)
  return [...new Set(points)] as Fuel[]
}

/** Narrows the interval of divergence, given the trace points that both nodes returned for the last query. */
export function narrowDivergence(
  { from, until }: DivergenceInterval,
  [one, other]: Pair<readonly TracePoint[]>,
): DivergenceInterval {
  let last = from
  for (const [index, point] of one.entries()) {
    const otherPoint = other[index] as TracePoint
    if (!isSameTracePoint(point, otherPoint)) return { from: last, until: [point, otherPoint] }
    if (point.end || point.reached >= until[0].at) return { from: last, until, isClosed: true }
    last = point
  }
  return { from: last, until }
}
