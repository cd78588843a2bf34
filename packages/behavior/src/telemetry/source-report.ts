import type { Timestamp } from '@askee/core'
import { isLearningBaseline, isUnusuallySilent } from '../monitor/profile.ts'
import type { AgentBehavioralProfile, AnomalyEpisode, RiskTier } from '../monitor/records.ts'

/** The JSON report for one telemetry source. Times are milliseconds since 1970. */
export interface TelemetrySourceReport {
  readonly source: string
  readonly state: 'learning' | 'usual' | 'odd' | 'silent'
  readonly tier: RiskTier
  readonly events: number
  readonly last: Timestamp
  /** Recent anomalous episodes, oldest first. */
  readonly odd: readonly AnomalyEpisode[]
}

export function createSourceReport(profile: AgentBehavioralProfile, now: Timestamp): TelemetrySourceReport {
  const { agent, tier, events, last, episodes } = profile
  const isOdd = episodes.at(-1)?.isOver === false
  const calm = isUnusuallySilent(profile, now) ? 'silent' : 'usual'
  const state = isLearningBaseline(profile) ? 'learning' : isOdd ? 'odd' : calm
  return { source: agent, state, tier, events, last, odd: episodes }
}
