import type { EventTypeCount, WindowStepEvents } from './records.ts'

/** Maximum number of distinct event types, so that invented names cannot exhaust memory. */
export const MAX_EVENT_TYPES = 200
const OTHERS = '(others)'

export function addEventTypeCount(
  types: EventTypeCount[],
  type: string,
  events: number,
  failed: number,
): void {
  const known = types.find((one) => one.type === type)
  if (known !== undefined) {
    known.events += events
    known.failed += failed
  } else if (types.length < MAX_EVENT_TYPES || type === OTHERS) types.push({ type, events, failed })
  else addEventTypeCount(types, OTHERS, events, failed)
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

/** The event totals of one window. */
export interface WindowEventTotals {
  readonly events: number
  readonly failed: number
  readonly types: readonly EventTypeCount[]
}

export function sumWindow(steps: readonly WindowStepEvents[]): WindowEventTotals {
  const types: EventTypeCount[] = []
  for (const step of steps)
    for (const { type, events, failed } of step.types) addEventTypeCount(types, type, events, failed)
  const total = (of: (one: EventTypeCount) => number): number => types.reduce((sum, one) => sum + of(one), 0)
  return { events: total((one) => one.events), failed: total((one) => one.failed), types }
}

/** The entropy of a distribution of event types. */
export interface EventTypeEntropy {
  /** Shannon entropy in nats, with the small-sample correction of G. A. Miller (1955). */
  readonly entropy: number
  /** Variance of the entropy estimate for one event. Divide by n for n events. */
  readonly variance: number
}

export function estimateEntropy(types: readonly Pick<EventTypeCount, 'events'>[]): EventTypeEntropy {
  const total = types.reduce((sum, { events }) => sum + events, 0)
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
