import type { Milliseconds, Timestamp } from '@askee/core'
import { HOUR } from '@askee/core/units'
import type { AgentBehavioralProfile, AnomalyEvidence } from './records.ts'

/** How many consecutive hostile windows demote an agent. Windows overlap, so this takes ten minutes of events or more. */
const SUSTAINED_STEPS = 15
/** A hostile window's fraction of failed events exceeds the baseline's by this much. */
const MIN_FAILED = 0.5
/** The score that both the rate and the failures of a hostile window reach. */
const MIN_SCORE = 0.8
const DEMOTION_PERIOD: Milliseconds = HOUR

/**
 * Records an anomalous window. The start of a campaign or a rush of visitors is anomalous too, so only a sustained flood of
 * failures demotes an agent. The mix of event types is ignored, because a flood often leaves its entropy unchanged.
 * @param step the index of the window's last step
 * @param at the time of its last event
 */
export function recordAnomalousWindow(
  profile: AgentBehavioralProfile,
  evidence: AnomalyEvidence,
  step: number,
  at: Timestamp,
): void {
  const { rate, failures, events, usualEvents, failed, usualFailed } = evidence
  const score = Math.min(rate, failures)
  if (score < MIN_SCORE || events <= usualEvents || failed < usualFailed + MIN_FAILED) return
  if (profile.streak === undefined || step > profile.streak.last + 1)
    profile.streak = { first: step, last: step, isDismissed: false }
  const { streak } = profile
  streak.last = step
  if (streak.isDismissed || step - streak.first + 1 < SUSTAINED_STEPS) return
  profile.demotion = { at, score }
}

/** When an agent's demotion ends, or null if it is not demoted. It ends by the clock, even if the agent sends nothing more. */
export function demotedUntil({ demotion }: AgentBehavioralProfile, now: Timestamp): Timestamp | null {
  // A clock that was set back must not prolong it.
  return demotion !== undefined && Math.abs(now - demotion.at) < DEMOTION_PERIOD
    ? demotion.at + DEMOTION_PERIOD
    : null
}

/** Ends a demotion as a false alarm. The anomaly that caused it cannot demote the agent again. */
export function dismissDemotion(profile: AgentBehavioralProfile): void {
  delete profile.demotion
  if (profile.streak !== undefined) profile.streak.isDismissed = true
}
