import { AskeeError, type Milliseconds, type Timestamp } from '@askee/core'
import { z } from 'zod'
import { DEFAULT_WEIGHTS, type Weights } from './baseline.ts'
import { freshProfile, type Judging, judge, recordIn, WINDOW_STEPS } from './profile.ts'
import { type AgentBehavioralProfile, type BehavioralEvent, profileSchema, type Tier } from './records.ts'

export interface MonitorInit {
  /** Length of the window that is judged; it moves on by a fifth of it. Default: five minutes. */
  readonly window: Milliseconds
  readonly weights: Weights
  readonly prognose?: Judging['prognose']
}

const DEFAULTS: MonitorInit = { window: 300_000, weights: DEFAULT_WEIGHTS }
/** Agents remembered at once; for a new one, the one goes that was silent for longest. */
export const MAX_AGENTS = 10_000

export const monitorStateSchema = z.object({
  window: z.number().min(WINDOW_STEPS),
  profiles: z.array(profileSchema).max(MAX_AGENTS),
})
export type MonitorState = z.output<typeof monitorStateSchema>

/** Learns how each agent usually behaves, and says who does not. Time is that of the events. */
export interface Monitor {
  /** Counts an event; an unknown agent gets a fresh profile. False when its time is judged already. */
  record(event: BehavioralEvent): boolean
  /** Judges what was recorded up to now; of a clock that is ahead the rest waits, so that it hides nothing. */
  judge(now?: Timestamp): void
  /** Of one agent as it was judged last; 1 for who is unknown. */
  tierOf(agent: string): Tier
  /** By name. */
  profiles(): readonly AgentBehavioralProfile[]
  /** What `createMonitor` goes on from. */
  state(): MonitorState
}

/**
 * @param state of an earlier monitor, which this one goes on from
 * @throws AskeeError `behavior/other-window` when the state was learned with another window
 */
export function createMonitor(init: Partial<MonitorInit> = {}, state?: MonitorState): Monitor {
  const { window, weights, prognose } = { ...DEFAULTS, ...init }
  if (state !== undefined && state.window !== window) {
    throw new AskeeError(
      'behavior/other-window',
      `the baseline was learned in windows of ${state.window} ms, not of ${window} ms`,
    )
  }
  const step = window / WINDOW_STEPS
  const profiles = new Map(state?.profiles.map((profile) => [profile.agent, profile]))
  return {
    record(event) {
      let profile = profiles.get(event.agent)
      if (profile === undefined) {
        if (profiles.size >= MAX_AGENTS) profiles.delete(mostSilent(profiles.values()))
        profile = freshProfile(event.agent, event.at, step)
        profiles.set(event.agent, profile)
      }
      return recordIn(profile, event, step)
    },
    judge(now = Number.POSITIVE_INFINITY) {
      for (const profile of profiles.values()) judge(profile, { step, weights, prognose }, now)
    },
    tierOf: (agent) => profiles.get(agent)?.tier ?? 1,
    profiles: () => [...profiles.values()].sort((a, b) => (a.agent < b.agent ? -1 : 1)),
    state: () => ({ window, profiles: [...profiles.values()] }),
  }
}

function mostSilent(profiles: Iterable<AgentBehavioralProfile>): string {
  let [agent, last] = ['', Number.POSITIVE_INFINITY]
  for (const profile of profiles) if (profile.last < last) [agent, last] = [profile.agent, profile.last]
  return agent
}
