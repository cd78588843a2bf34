import type { Milliseconds, Timestamp } from '@askee/core'
import { HOUR } from '@askee/core/units'
import {
  addWindowToBaseline,
  computeWindowAnomalyScores,
  EMPTY_BASELINE,
  expectedEventCount,
  expectedFailureRate,
  type ScoreWeights,
  unseenEventTypes,
  WARMUP_WINDOWS,
} from './baseline.ts'
import { recordAnomalousWindow } from './demotion.ts'
import { recordLoginAttempt } from './password-guessing.ts'
import type {
  AgentBehavioralProfile,
  AnomalyEvidence,
  AnomalyScores,
  BehavioralEvent,
  RiskTier,
} from './records.ts'
import { addEventTypeCount, findOrInsertStep, sumOf, sumWindow, type WindowEventTotals } from './window.ts'

/** Steps per window. The window slides by one step at a time. */
export const STEPS_PER_WINDOW = 5
/** The risk tier drops by one after this many window steps without an anomaly (half an hour by default). */
const CALM_STEPS = 30
/** Evaluation skips over a period without events that is longer than this many window steps (by default one day). */
const LONG_PAUSE = 1440
/** Maximum number of buffered steps. */
const MAX_STEPS = 14_400
const MAX_EPISODES = 20
const TIER_2_THRESHOLD = 0.5
const TIER_3_THRESHOLD = 0.8
/** A web site's window is scored only if it has this many failures, and their share exceeds the baseline's by this much. */
const MIN_SITE_FAILURES = 100
const MIN_SITE_FAILURE_RISE = 0.25

export interface EvaluationOptions {
  /** How far the window slides at a time. */
  readonly step: Milliseconds
  readonly weights: ScoreWeights
  /**
   * An optional function that predicts how likely an agent is to cause trouble, from 0 to 1. A window's anomaly score is
   * raised to at least that prediction. The prediction is ignored if it is out of range or the function throws.
   */
  readonly prognose?: ((profile: Readonly<AgentBehavioralProfile>) => number) | undefined
}

export function createProfile(agent: string, at: Timestamp, step: Milliseconds): AgentBehavioralProfile {
  return {
    agent,
    first: at,
    last: at,
    events: 0,
    pause: 0,
    baseline: EMPTY_BASELINE,
    tier: 1,
    oddAt: 0,
    episodes: [],
    judged: Math.floor(at / step) - 1,
    steps: [],
  }
}

/** Adds an event to a profile. Returns false if the event's window was already evaluated. */
export function addEventToProfile(
  profile: AgentBehavioralProfile,
  { type, at, failed, request }: BehavioralEvent,
  step: Milliseconds,
): boolean {
  if (request !== undefined) {
    profile.site ??= { recent: [], episodes: [] }
    if (request.login !== null) recordLoginAttempt(profile.site, request.login, at)
  }
  const number = Math.floor(at / step)
  if (number <= profile.judged) {
    // Until the first window is learned, files may arrive in any order.
    if (profile.baseline.rate.count > 0 || profile.steps.length >= MAX_STEPS) return false
    profile.judged = number - 1
  }
  profile.first = Math.min(profile.first, at)
  addEventTypeCount(findOrInsertStep(profile.steps, number).types, {
    type,
    events: 1,
    failed: failed ? 1 : 0,
  })
  profile.events++
  if (at > profile.last) {
    // Average long pauses in, so that a single one does not set the norm.
    if (at - profile.last > profile.pause) profile.pause = (profile.pause + at - profile.last) / 2
    profile.last = at
  }
  return true
}

/** Evaluates the older half of a full buffer, so that a log of several weeks is evaluated completely. */
export function drainFullBuffer(profile: AgentBehavioralProfile, options: EvaluationOptions): void {
  const middle = profile.steps.length >= MAX_STEPS ? profile.steps[MAX_STEPS / 2] : undefined
  if (middle !== undefined) evaluateWindows(profile, options, middle.at * options.step)
}

/** Evaluates all windows up to the last event, but not past `now`. An incomplete window's score is provisional. */
export function evaluateWindows(
  profile: AgentBehavioralProfile,
  options: EvaluationOptions,
  now: Timestamp,
): void {
  const { steps } = profile
  const { step } = options
  const current = Math.floor(Math.min(profile.last, now) / step)
  let [from, to] = [0, 0]
  for (let at = profile.judged + 1; at <= current; at++) {
    while ((steps[from]?.at ?? at) <= at - STEPS_PER_WINDOW) from++
    const next = steps[from]?.at ?? at
    if (next - at > LONG_PAUSE) at = next - 1
    while ((steps[to]?.at ?? current + 1) <= at) to++
    const window = sumWindow(steps.slice(from, to))
    evaluateWindow(profile, window, at, options)
    if (at === current) break
    if (at % STEPS_PER_WINDOW === STEPS_PER_WINDOW - 1)
      profile.baseline = addWindowToBaseline(profile.baseline, window)
    profile.judged = at
  }
  profile.steps = steps.filter(({ at }) => at > profile.judged - STEPS_PER_WINDOW)
}

/** Whether the profile is still learning its baseline, and so is not scored. */
export function isLearningBaseline({ baseline }: AgentBehavioralProfile): boolean {
  return baseline.rate.count < WARMUP_WINDOWS
}

/** Whether the agent has had no events for much longer than its typical pause. */
export function isUnusuallySilent(profile: AgentBehavioralProfile, now: Timestamp): boolean {
  return !isLearningBaseline(profile) && now - profile.last > Math.max(HOUR, 3 * profile.pause)
}

export function riskTierForScore(score: number): RiskTier {
  if (score >= TIER_3_THRESHOLD) return 3
  return score > TIER_2_THRESHOLD ? 2 : 1
}

function evaluateWindow(
  profile: AgentBehavioralProfile,
  window: WindowEventTotals,
  at: number,
  { step, weights, prognose }: EvaluationOptions,
): void {
  const surprising = computeWindowAnomalyScores(profile.baseline, window, weights)
  const score = profile.site === undefined || isFloodOfFailures(profile, window) ? surprising.score : 0
  const found = { ...surprising, score: Math.max(score, forecastScore(profile, prognose)) }
  const tier = riskTierForScore(found.score)
  if (tier > 1 && tier >= profile.tier) {
    profile.tier = tier
    profile.oddAt = at
  } else if (profile.tier > 1 && at - profile.oddAt >= CALM_STEPS) {
    profile.tier = (profile.tier - 1) as RiskTier
    profile.oddAt = at
  }
  const last = profile.episodes.at(-1)
  const isOpen = last !== undefined && !last.isOver
  if (isOpen && profile.tier === 1) last.isOver = true
  if (tier === 1) return
  const until = Math.min((at + 1) * step, profile.last)
  const evidence = evidenceOf(profile.baseline, window, found)
  recordAnomalousWindow(profile, evidence, at, until)
  if (!isOpen) {
    profile.episodes.push({ since: at * step, until, isOver: false, tier, evidence })
    if (profile.episodes.length > MAX_EPISODES) profile.episodes.shift()
    return
  }
  last.until = until
  if (found.score > last.evidence.score) Object.assign(last, { tier, evidence })
}

/** A web site's traffic changes with every morning and every crawler, so only such a flood counts as an anomaly there. */
function isFloodOfFailures(
  { baseline }: AgentBehavioralProfile,
  { events, failed }: WindowEventTotals,
): boolean {
  return (
    failed >= MIN_SITE_FAILURES && failed / events >= expectedFailureRate(baseline) + MIN_SITE_FAILURE_RISE
  )
}

function forecastScore(profile: AgentBehavioralProfile, prognose: EvaluationOptions['prognose']): number {
  try {
    const score = prognose?.(profile) ?? 0
    return score >= 0 && score <= 1 ? score : 0
  } catch {
    return 0
  }
}

function evidenceOf(
  baseline: AgentBehavioralProfile['baseline'],
  window: WindowEventTotals,
  found: AnomalyScores,
): AnomalyEvidence {
  const baselineEvents = sumOf(baseline.types, 'events')
  const shares = window.types.map(({ type, events }) => ({
    type,
    share: events / window.events,
    usualShare: (baseline.types.find((one) => one.type === type)?.events ?? 0) / Math.max(1, baselineEvents),
  }))
  const [mostly] = shares.toSorted((a, b) => b.share - b.usualShare - (a.share - a.usualShare))
  return {
    ...found,
    events: window.events,
    usualEvents: expectedEventCount(baseline),
    failed: window.events === 0 ? 0 : window.failed / window.events,
    usualFailed: expectedFailureRate(baseline),
    newTypes: unseenEventTypes(baseline, window),
    mostly: mostly ?? null,
  }
}
