import type { Milliseconds, Timestamp } from '@askee/core'
import type { MachineActivitySignals } from '../profile/index.ts'
import { evaluateRules, type ObservedSignals, observeSignals } from './conditions.ts'
import type { Rules } from './rules/rules.ts'

/** The interval that one record of the signal history covers. A record holds the worst values of its interval. */
export const HISTORY_INTERVAL_MS: Milliseconds = 5 * 60_000
/** How long the signal history is kept: one week, plus one more day for the forecast of when the machine will work. */
export const HISTORY_RETENTION_MS: Milliseconds = 8 * 24 * 3_600_000

/** Merges two readings, keeping the value of each signal that is least favorable to work. */
export function mergeWorstSignals(
  before: MachineActivitySignals | undefined,
  next: MachineActivitySignals,
): MachineActivitySignals {
  if (before === undefined) return next
  const maximum = (a: number | null, b: number | null): number | null =>
    a === null || b === null ? (a ?? b) : Math.max(a, b)
  return {
    at: next.at,
    input: next.input,
    processor: maximum(before.processor, next.processor),
    network: maximum(before.network, next.network),
    memory: maximum(before.memory, next.memory),
    battery: lowestCharge(before.battery, next.battery),
    temperature: maximum(before.temperature, next.temperature),
    metered: before.metered || next.metered ? true : (next.metered ?? before.metered),
    programs:
      next.programs === null ? before.programs : [...new Set([...(before.programs ?? []), ...next.programs])],
  }
}

type Charge = MachineActivitySignals['battery']

function lowestCharge(a: Charge, b: Charge): Charge {
  if (typeof a === 'number' && typeof b === 'number') return Math.min(a, b)
  return typeof a === 'number' ? a : (b ?? a)
}

/** The end of the record interval that contains a time. */
export function endOfHistoryInterval(at: Timestamp): Timestamp {
  return Math.floor(at / HISTORY_INTERVAL_MS) * HISTORY_INTERVAL_MS + HISTORY_INTERVAL_MS
}

export interface ReplayedHistoryInterval {
  readonly from: Timestamp
  readonly to: Timestamp
  /** Codes of the reasons that blocked work; empty if work was allowed. */
  readonly reasons: readonly string[]
}

/** Replays recorded signals against rules. Returns intervals in chronological order. */
export function replaySignalHistory(
  past: readonly MachineActivitySignals[],
  rules: Rules,
): readonly ReplayedHistoryInterval[] {
  const intervals: ReplayedHistoryInterval[] = []
  let observed: ObservedSignals | undefined
  for (const signals of past) {
    const from = signals.at - HISTORY_INTERVAL_MS
    observed = observeSignals(observed, signals, rules)
    const { safety, rules: reports } = evaluateRules(observed, rules, from)
    const reasons = [...safety, ...reports].filter(({ action }) => action !== 'work').map(({ code }) => code)
    const last = intervals.at(-1)
    if (last?.to === from && String(last.reasons) === String(reasons)) {
      intervals[intervals.length - 1] = { ...last, to: signals.at }
    } else intervals.push({ from, to: signals.at, reasons })
  }
  return intervals
}

/** How long work was allowed. */
export function totalAllowedWorkTime(intervals: readonly ReplayedHistoryInterval[]): Milliseconds {
  return intervals.reduce((sum, { from, to, reasons }) => (reasons.length === 0 ? sum + to - from : sum), 0)
}
