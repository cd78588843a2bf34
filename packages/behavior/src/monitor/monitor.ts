import { AskeeError, type Milliseconds, type Timestamp } from '@askee/core'
import { z } from 'zod'
import { DEFAULT_SCORE_WEIGHTS, type ScoreWeights } from './baseline.ts'
import { demotedUntil } from './demotion.ts'
import {
  addEventToProfile,
  createProfile,
  drainFullBuffer,
  type EvaluationOptions,
  evaluateWindows,
  STEPS_PER_WINDOW,
} from './profile.ts'
import { type AgentBehavioralProfile, type BehavioralEvent, profileSchema, type RiskTier } from './records.ts'

export interface BehaviorMonitorInit {
  /** Length of the sliding window, which advances by a fifth at a time. Default: five minutes. */
  readonly window: Milliseconds
  readonly weights: ScoreWeights
  readonly prognose?: EvaluationOptions['prognose']
  /** Called by `judge(now)` for each agent whose demotion began or was prolonged, with the anomaly score. */
  readonly onDemotion?: (agent: string, score: number) => void
}

const DEFAULTS: BehaviorMonitorInit = { window: 300_000, weights: DEFAULT_SCORE_WEIGHTS }
/** Maximum number of tracked agents. The one that has been silent the longest is evicted first. */
export const MAX_MONITORED_AGENTS = 10_000

export const behaviorMonitorStateSchema = z.object({
  window: z.number().min(STEPS_PER_WINDOW),
  profiles: z.array(profileSchema).max(MAX_MONITORED_AGENTS),
})
export type BehaviorMonitorState = z.output<typeof behaviorMonitorStateSchema>

/** Learns each agent's baseline and detects deviations from it, using the events' own timestamps. */
export interface BehaviorMonitor {
  /** Records an event, and creates a profile if its agent has none. Returns false if its window was already evaluated. */
  record(event: BehavioralEvent): boolean
  /** Evaluates events up to `now`. Later events stay buffered, so that a future-dated event cannot hide an attack. */
  judge(now?: Timestamp): void
  /** Returns an agent's risk tier as of its last evaluation, or 1 for an unknown agent. */
  tierOf(agent: string): RiskTier
  profileOf(agent: string): AgentBehavioralProfile | undefined
  /** All profiles, sorted by agent name. */
  profiles(): readonly AgentBehavioralProfile[]
  /** Serializable state that `createBehaviorMonitor` can resume from. */
  state(): BehaviorMonitorState
}

/**
 * Creates an anomaly monitor.
 * @param state the state of an earlier monitor to resume from
 * @throws AskeeError `behavior/other-window` if that state used another window length
 */
export function createBehaviorMonitor(
  init: Partial<BehaviorMonitorInit> = {},
  state?: BehaviorMonitorState,
): BehaviorMonitor {
  const { window, weights, prognose, onDemotion } = { ...DEFAULTS, ...init }
  if (state !== undefined && state.window !== window) {
    throw new AskeeError(
      'behavior/other-window',
      `the baseline was learned in windows of ${state.window} ms, not of ${window} ms`,
    )
  }
  const step = window / STEPS_PER_WINDOW
  const evaluation = { step, weights, prognose }
  const profiles = new Map(state?.profiles.map((profile) => [profile.agent, profile]))
  return {
    record(event) {
      let profile = profiles.get(event.agent)
      if (profile === undefined) {
        if (profiles.size >= MAX_MONITORED_AGENTS) profiles.delete(longestSilent(profiles.values()))
        profile = createProfile(event.agent, event.at, step)
        profiles.set(event.agent, profile)
      }
      drainFullBuffer(profile, evaluation)
      return addEventToProfile(profile, event, step)
    },
    judge(now = Number.POSITIVE_INFINITY) {
      for (const profile of profiles.values()) {
        const before = profile.demotion?.at
        evaluateWindows(profile, evaluation, now)
        const { agent, demotion } = profile
        if (demotion !== undefined && demotion.at !== before && demotedUntil(profile, now) !== null)
          onDemotion?.(agent, demotion.score)
      }
    },
    tierOf: (agent) => profiles.get(agent)?.tier ?? 1,
    profileOf: (agent) => profiles.get(agent),
    profiles: () => [...profiles.values()].sort((a, b) => (a.agent < b.agent ? -1 : 1)),
    state: () => ({ window, profiles: [...profiles.values()] }),
  }
}

function longestSilent(profiles: Iterable<AgentBehavioralProfile>): string {
  let [agent, last] = ['', Number.POSITIVE_INFINITY]
  for (const profile of profiles) if (profile.last < last) [agent, last] = [profile.agent, profile.last]
  return agent
}
