import type { NodeId, Timestamp } from '@askee/core'
import type { Activity, Timeline, TimelineLane, TimelineQuery } from '../api.ts'
import type { LogEntry } from './event-log.ts'
import { startAfterDownloads } from './story.ts'

const ACTIVITIES: readonly Activity[] = ['transfer', 'computing', 'audit', 'frozen', 'unreachable']
const INTERVALS = 120

/** Sums up entries that take time. The size of the result depends neither on the number of tasks nor on that of CPUs. */
export function buildTimeline(
  entries: readonly LogEntry[],
  { offset, limit, lastMs = Number.POSITIVE_INFINITY, matches = () => true }: TimelineQuery,
  now: Timestamp,
): Omit<Timeline, 'gap'> {
  const active = entries.filter(({ step }) => step.type !== 'queued')
  const first = active.reduce((time, { at }) => Math.min(time, at), now)
  const to = active.reduce((time, { until }) => Math.max(time, Math.min(until ?? 0, now)), first + 1)
  const from = Math.max(first, to - lastMs)
  const shown = startAfterDownloads(active).filter(({ at, until }) => at <= to && (until ?? at) >= from)
  const byNode = Map.groupBy(shown, ({ node }) => node)
  const nodes = [...new Set(active.map(({ node }) => node))].filter(
    (node): node is NodeId => node !== null && byNode.has(node) && matches(node),
  )
  const lanesOf = (group: readonly (NodeId | null)[]): TimelineLane[] => {
    const byType = Map.groupBy(
      group.flatMap((node) => byNode.get(node) ?? []),
      ({ step }) => step.type,
    )
    return ACTIVITIES.flatMap((activity) => {
      const own = byType.get(activity)
      return own ? { activity, ...measure(own, from, to) } : []
    })
  }
  return {
    from,
    to,
    total: lanesOf(nodes),
    referee: lanesOf([null]),
    machines: nodes.slice(offset, offset + limit).map((node) => ({ node, lanes: lanesOf([node]) })),
    machineCount: nodes.length,
  }
}

function measure(
  entries: readonly LogEntry[],
  from: Timestamp,
  to: Timestamp,
): Omit<TimelineLane, 'activity'> {
  const width = (to - from) / INTERVALS
  const levels = new Array<number>(INTERVALS).fill(0)
  const [starts, ends] = [new Float64Array(entries.length), new Float64Array(entries.length)]
  let totalMs = 0
  entries.forEach(({ at, until, step }, index) => {
    const start = Math.min(Math.max(at, from), to - 1) - from
    // A transfer of a single piece has no measured duration, and counts as a millisecond.
    const end = Math.max(Math.min(until ?? at, to) - from, start + Number(step.type === 'transfer'))
    starts[index] = start
    ends[index] = end
    totalMs += end - start
    for (let i = Math.floor(start / width); i < INTERVALS && i * width < end; i++)
      levels[i] = (levels[i] ?? 0) + Math.min(end / width, i + 1) - Math.max(start / width, i)
  })
  return {
    levels: levels.map((level) => Number(level.toPrecision(3))),
    peak: findPeak(starts.sort(), ends.sort()),
    totalMs,
  }
}

/** The largest number of overlapping periods, given their sorted starts and ends. */
function findPeak(starts: Float64Array, ends: Float64Array): number {
  let [peak, ended] = [1, 0]
  starts.forEach((start, index) => {
    while ((ends[ended] ?? Number.POSITIVE_INFINITY) <= start) ended++
    peak = Math.max(peak, index + 1 - ended)
  })
  return peak
}
