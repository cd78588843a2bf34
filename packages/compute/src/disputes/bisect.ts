import type { Fuel } from '@askee/core'
import { isSameTracePoint, MAX_TRACE_POINTS, type TracePoint } from '../protocol/trace.ts'

/** One value for each of the two nodes in a dispute. */
export type Pair<T> = readonly [T, T]

/** The interval in which two runs of a task diverge: from a state they agree on to a point where they differ. */
export interface Divergence {
  /** The last state that both nodes agree on, or null for the start of the task. */
  readonly from: TracePoint | null
  readonly until: Pair<TracePoint>
  /** Set when bisection cannot continue, because the answers inside the interval contradict an earlier answer. */
  readonly isClosed?: true
}

/** Returns the fuel values at which to query both nodes next; empty if the interval cannot be narrowed further. */
export function nextQuery({ from, until, isClosed }: Divergence): Fuel[] {
  const first = (from?.reached ?? 0n) + 1n
  const [one, other] = until
  // A task may use far less fuel than its limit.
  const used = one.reached > other.reached ? one.reached : other.reached
  const end = one.end && other.end && used < one.at ? used + 1n : one.at
  const span = end - first
  if (isClosed || span <= 0n) return []
  const places = Array.from(
    { length: MAX_TRACE_POINTS },
    (_, index) => first + (span * BigInt(index)) / BigInt(MAX_TRACE_POINTS),
  )
  return [...new Set(places)] as Fuel[]
}

/** Narrows the interval of divergence, given the trace points that both nodes returned for the last query. */
export function narrow({ from, until }: Divergence, [one, other]: Pair<readonly TracePoint[]>): Divergence {
  let last = from
  for (const [index, place] of one.entries()) {
    const said = other[index] as TracePoint
    if (!isSameTracePoint(place, said)) return { from: last, until: [place, said] }
    if (place.end || place.reached >= until[0].at) return { from: last, until, isClosed: true }
    last = place
  }
  return { from: last, until }
}
