import type { AnomalyScores, BehaviorBaseline, EventTypeCount } from './records.ts'
import {
  computeDeviationScore,
  EMPTY_STATS,
  probabilityToAnomalyScore,
  updateStats,
} from './running-stats.ts'
import { addEventTypeCount, estimateEntropy, sumOf, type WindowEventTotals } from './window.ts'

export const EMPTY_BASELINE: BehaviorBaseline = {
  rate: EMPTY_STATS,
  mixture: EMPTY_STATS,
  failures: EMPTY_STATS,
  novel: 0,
  types: [],
}

/** Relative weights of the three parts of the anomaly score. */
export interface ScoreWeights {
  readonly rate: number
  readonly mixture: number
  readonly failures: number
}

export const DEFAULT_SCORE_WEIGHTS: ScoreWeights = { rate: 40, mixture: 30, failures: 30 }

/** How many time windows the baseline learns from before anomalies are scored. With five-minute windows, this takes an hour. */
export const WARMUP_WINDOWS = 12
/** Fraction by which the accumulated counts decay with each window. */
const DECAY = 1 / 2016
/** The baseline learns from at most this multiple of a window's expected event count, so that a flood cannot distort it. */
const MAX_WINDOW_WEIGHT = 3

export function computeWindowAnomalyScores(
  baseline: BehaviorBaseline,
  window: WindowEventTotals,
  weights: ScoreWeights,
): AnomalyScores {
  if (baseline.rate.count < WARMUP_WINDOWS) return { score: 0, rate: 0, mixture: 0, failures: 0 }
  const seen = measured(baseline, window)
  const rate = computeDeviationScore(baseline.rate, seen.rate, 1)
  const mixture =
    window.events === 0 ? 0 : computeDeviationScore(baseline.mixture, seen.mixture, seen.mixtureNoise)
  const failing =
    seen.failures > 0 ? computeDeviationScore(baseline.failures, seen.failures, seen.failureNoise) : 0
  const novelty =
    unseenEventTypes(baseline, window).length === 0
      ? 0
      : probabilityToAnomalyScore((baseline.novel + 1) / (baseline.rate.count + 2))
  const failures = Math.max(failing, novelty)
  const all = weights.rate + weights.mixture + weights.failures
  const sum = weights.rate * rate + weights.mixture * mixture + weights.failures * failures
  return { score: sum / all, rate, mixture, failures }
}

export function addWindowToBaseline(baseline: BehaviorBaseline, window: WindowEventTotals): BehaviorBaseline {
  const seen = measured(baseline, window)
  const { rate, mixture, failures, novel } = baseline
  const isEmpty = window.events === 0
  return {
    rate: updateStats(rate, seen.rate, 1),
    mixture: isEmpty ? mixture : updateStats(mixture, seen.mixture, seen.mixtureNoise),
    failures: isEmpty ? failures : updateStats(failures, seen.failures, seen.failureNoise),
    novel: novel * (1 - DECAY) + (unseenEventTypes(baseline, window).length > 0 ? 1 : 0),
    types: learnTypes(baseline, window),
  }
}

/** The expected number of events in a window. */
export function expectedEventCount({ rate }: BehaviorBaseline): number {
  return Math.max(0, (rate.mean / 2) ** 2 - 3 / 8)
}

/** The expected fraction of failed events. */
export function expectedFailureRate({ types }: BehaviorBaseline): number {
  const events = sumOf(types, 'events')
  return events === 0 ? 0 : sumOf(types, 'failed') / events
}

/** Returns the event types in the window that the baseline has never seen. */
export function unseenEventTypes({ types }: BehaviorBaseline, window: WindowEventTotals): string[] {
  return window.types.filter(({ type }) => !types.some((one) => one.type === type)).map(({ type }) => type)
}

function measured(baseline: BehaviorBaseline, { events, failed, types }: WindowEventTotals) {
  const known = estimateEntropy(baseline.types)
  const failureRate = expectedFailureRate(baseline)
  const sampleSize = Math.max(1, events)
  return {
    rate: 2 * Math.sqrt(events + 3 / 8),
    mixture: estimateEntropy(types).entropy - known.entropy,
    // The second term covers the entropy estimate's bias in small samples.
    mixtureNoise:
      known.variance / sampleSize + (Math.max(0, baseline.types.length - 1) / (2 * sampleSize)) ** 2 + 1e-4,
    failures: arcsineTransform(failed, events) - arcsineTransform(failureRate * events, events),
    failureNoise: 1 / (events + 1 / 2),
  }
}

/** The arcsine transform, which stabilizes the variance of a proportion (F. J. Anscombe, 1948). */
function arcsineTransform(part: number, all: number): number {
  return 2 * Math.asin(Math.sqrt((part + 3 / 8) / (all + 3 / 4)))
}

function learnTypes(baseline: BehaviorBaseline, window: WindowEventTotals): EventTypeCount[] {
  const maxEvents = MAX_WINDOW_WEIGHT * Math.max(1, expectedEventCount(baseline))
  const scale = baseline.rate.count < WARMUP_WINDOWS ? 1 : Math.min(1, maxEvents / Math.max(1, window.events))
  const types = baseline.types.map(({ type, events, failed }) => ({
    type,
    events: events * (1 - DECAY),
    failed: failed * (1 - DECAY),
  }))
  for (const { type, events, failed } of window.types)
    addEventTypeCount(types, { type, events: events * scale, failed: failed * scale })
  return types
}
