import type { Timestamp } from '@askee/core'
import { GUESSING_WINDOW } from '../monitor/password-guessing.ts'
import { isLearningBaseline, isUnusuallySilent } from '../monitor/profile.ts'
import type { AgentBehavioralProfile, AnomalyEpisode, GuessingEpisode, RiskTier } from '../monitor/records.ts'

/** A period of password guessing, with the most active address first. */
export type GuessingReport = GuessingEpisode & { readonly isOver: boolean }

/** The JSON report for one telemetry source. Times are milliseconds since 1970. */
export interface TelemetrySourceReport {
  readonly source: string
  readonly state: 'learning' | 'usual' | 'odd' | 'silent'
  readonly tier: RiskTier
  readonly events: number
  readonly first?: Timestamp | undefined
  readonly last: Timestamp
  /** Recent anomalous episodes, oldest first. */
  readonly odd: readonly AnomalyEpisode[]
  /** Recent password guessing, oldest first. Present only for a source that has an access log. */
  readonly guessing?: readonly GuessingReport[] | undefined
}

export function createSourceReport(profile: AgentBehavioralProfile, now: Timestamp): TelemetrySourceReport {
  const { agent, tier, events, first, last, episodes, site } = profile
  const isOdd = episodes.at(-1)?.isOver === false
  const calm = isUnusuallySilent(profile, now) ? 'silent' : 'usual'
  const state = isLearningBaseline(profile) ? 'learning' : isOdd ? 'odd' : calm
  const report = { source: agent, state, tier, events, first, last, odd: episodes } as const
  if (site === undefined) return report
  const guessing = site.episodes.map((episode) => ({
    ...episode,
    addresses: episode.addresses.toSorted((a, b) => b.attempts - a.attempts),
    isOver: now - episode.until > GUESSING_WINDOW,
  }))
  return { ...report, guessing: guessing.sort((a, b) => a.until - b.until) }
}
