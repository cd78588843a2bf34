import type { EventTypeCount, WindowStepEvents } from './records.ts'

/** Maximum number of distinct event types, so that invented names cannot exhaust memory. */
export const MAX_EVENT_TYPES = 200
const OTHERS = '(others)'

export function addEventTypeCount(types: EventTypeCount[], { type, events, failed }: EventTypeCount): void {
  const known = types.find((one) => one.type === type)
  if (known !== undefined) {
    known.events += events
    known.failed += failed
  } else if (types.length < MAX_EVENT_TYPES || type === OTHERS) types.push({ type, events, failed })
  else addEventTypeCount(types, { type: OTHERS, events, failed })
}

/** Finds the step with this index, inserting it in order if it is missing. */
export function findOrInsertStep(steps: WindowStepEvents[], at: number): WindowStepEvents {
  let [low, high] = [0, steps.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if ((steps[middle] as WindowStepEvents).at < at) low = middle + 1
    else high = middle
  }
  const found = steps[low]
  if (found?.at === at) return found
  const made = { at, types: [] }
  steps.splice(low, 0, made)
  return made
}

export interface WindowEventTotals {
  readonly events: number
  readonly failed: number
  readonly types: readonly EventTypeCount[]
}

export function sumWindow(steps: readonly WindowStepEvents[]): WindowEventTotals {
  const types: EventTypeCount[] = []
  for (const step of steps) for (const count of step.types) addEventTypeCount(types, count)
  return { events: sumOf(types, 'events'), failed: sumOf(types, 'failed'), types }
}

export function sumOf(types: readonly EventTypeCount[], field: 'events' | 'failed'): number {
  return types.reduce((sum, one) => sum + one[field], 0)
}

/**
 * Estimates the Shannon entropy of the event types in nats, with the small-sample correction of G. A. Miller (1955). `variance`
 * is that of the estimate for one event: divide it by n for n events.
 */
export function estimateEntropy(types: readonly EventTypeCount[]): { entropy: number; variance: number } {
  const total = sumOf(types, 'events')
  if (total === 0) return { entropy: 0, variance: 0 }
  let [entropy, square] = [0, 0]
  for (const { events } of types) {
    const share = events / total
    if (share === 0) continue
    entropy -= share * Math.log(share)
    square += share * Math.log(share) ** 2
  }
  return { entropy: entropy + (types.length - 1) / (2 * total), variance: Math.max(0, square - entropy ** 2) }
}
