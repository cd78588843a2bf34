import type { Timestamp } from '@askee/core'
import { z } from 'zod'

/** One action of an agent, which is a peer or a telemetry source. */
export interface BehavioralEvent {
  readonly agent: string
  readonly type: string
  readonly at: Timestamp
  readonly failed: boolean
  /** Set if the event is an entry of a web server's access log. */
  readonly request?: { readonly login: LoginAttempt | null }
}

const time = z.number()
const amount = z.number().min(0)
const share = amount.max(1)
const name = z.string()

/** The number of events of one type, and how many of them failed. */
const typeCount = z.object({ type: name, events: amount, failed: amount })
export type EventTypeCount = z.output<typeof typeCount>

/** The count, and the exponentially weighted mean and variance, of a series of values. */
const runningStats = z.object({ count: z.int().min(0), mean: z.number(), variance: amount })
export type RunningStats = Readonly<z.output<typeof runningStats>>

/** One agent's learned statistics per window. */
const baseline = z.object({
  /**
   * Statistics of the number of events per window. Each count n is first transformed to 2 √(n + 3/8), which gives Poisson
   * counts a variance of 1 (Anscombe, 1948).
   */
  rate: runningStats,
  /** Statistics of the difference between the entropy of the event types in one window and their long-term entropy. */
  mixture: runningStats,
  /** Statistics of how far a window's failure rate (arcsine-transformed) deviates from the long-term rate. */
  failures: runningStats,
  /** Decayed count of windows that contained a previously unseen type. */
  novel: amount,
  /** Event counts by type over all windows, with exponential decay. */
  types: z.array(typeCount),
})
export type BehaviorBaseline = Readonly<z.output<typeof baseline>>

/** A window's anomaly score, overall and by part. */
const surprise = {
  score: share,
  /** Score for the number of events. */
  rate: share,
  /** Score for the mix of event types (entropy). */
  mixture: share,
  /** Score for failures and previously unseen types. */
  failures: share,
}
export type AnomalyScores = Readonly<Record<keyof typeof surprise, number>>

/** Why a window was anomalous: its measurements beside the baseline's. */
const evidence = z.object({
  ...surprise,
  events: amount,
  usualEvents: amount,
  failed: share,
  usualFailed: share,
  /** Event types that never occurred before. */
  newTypes: z.array(name),
  /** The event type whose share exceeds its baseline share the most. */
  mostly: z.object({ type: name, share, usualShare: share }).nullable(),
})
export type AnomalyEvidence = Readonly<z.output<typeof evidence>>

const tier = z.union([z.literal(1), z.literal(2), z.literal(3)])
/** Risk tier: 1 is normal, 2 is watched, 3 is isolated. */
export type RiskTier = z.output<typeof tier>

/** A period of anomalous behavior, with the risk tier and the evidence of its worst window. */
const episode = z.object({
  since: time,
  /** The end of the episode's latest anomalous window. */
  until: time,
  isOver: z.boolean(),
  tier,
  evidence,
})
export type AnomalyEpisode = z.output<typeof episode>

/** The events of one window step. `at` is the step's index since the Unix epoch. */
const step = z.object({ at: z.int(), types: z.array(typeCount) })
export type WindowStepEvents = z.output<typeof step>

const loginScript = z.enum(['wp-login.php', 'xmlrpc.php'])

/** A request that can try a WordPress password. */
const loginAttempt = z.object({
  script: loginScript,
  address: name,
  /**
   * `accepted`: the redirect after a correct password. `answered`: status 200, which wp-login.php returns after a failure,
   * and xmlrpc.php in either case. `blocked`: the server refused the request.
   */
  outcome: z.enum(['accepted', 'answered', 'blocked']),
})
export type LoginAttempt = Readonly<z.output<typeof loginAttempt>>

/** A period of password guessing, from its first attempt to its last. */
const guessingEpisode = z.object({
  script: loginScript,
  since: time,
  until: time,
  /** The number of attempts that were not accepted, including the `blocked` ones. */
  attempts: amount,
  blocked: amount,
  addresses: z.array(z.object({ address: name, attempts: amount })),
  /** Whether rare addresses were evicted. The counts in `addresses` are then lower bounds. */
  hasMoreAddresses: z.boolean(),
  /** Accepted logins from addresses that had been guessing. */
  logins: z.array(z.object({ address: name, at: time })),
})
export type GuessingEpisode = z.output<typeof guessingEpisode>

const loginHistory = z.object({
  /** The latest attempts, and whether each is counted in an episode. */
  recent: z.array(loginAttempt.extend({ at: time, isCounted: z.boolean() })),
  episodes: z.array(guessingEpisode),
})
export type LoginHistory = z.output<typeof loginHistory>

/** One agent's baseline and current anomalies, as serializable data. */
export const profileSchema = z.object({
  agent: name,
  first: time,
  last: time,
  events: amount,
  /** The longest pause between events that is usual for this agent, in milliseconds. */
  pause: amount,
  baseline,
  tier,
  /** Index of the last window step that confirmed or changed the risk tier. */
  oddAt: z.int(),
  /** The first and last step of the latest unbroken run of hostile windows, and whether the user dismissed that run. */
  streak: z.object({ first: z.int(), last: z.int(), isDismissed: z.boolean() }).optional(),
  /** The time and score of the latest window that confirmed a demotion. */
  demotion: z.object({ at: time, score: share }).optional(),
  /** Recent episodes, oldest first. */
  episodes: z.array(episode),
  /** Index of the last window step whose evaluation is final. */
  judged: z.int(),
  /** Buffered event counts, from the first step of the current window on. */
  steps: z.array(step),
  /** Present if the agent is a web site whose access log is read. */
  site: loginHistory.optional(),
})
export type AgentBehavioralProfile = z.output<typeof profileSchema>
