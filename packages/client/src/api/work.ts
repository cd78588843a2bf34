import { z } from 'zod'
import { get, post } from '../route.ts'

const at = z.number()
const measure = z.union([z.number(), z.string()]).nullable()

/**
 * One reason for the state, the one that decides first. Texts are the reader's: switch on `code`.
 * A code that a reader does not know is shown as it is.
 */
export const stateReasonSchema = z.object({
  /** For instance `consent/none`, `person/paused`, `person/finishing`, `safety/log-held`, `work/none`. */
  code: z.string(),
  /** Who or what decided it; also its rank: an earlier one wins over a later one. */
  source: z.enum(['consent', 'stop', 'person', 'safety', 'rules', 'work']),
  since: at,
  /** When it ends by itself; null when it does not, or nobody knows. */
  until: at.nullable(),
  /** What was measured and what it was compared with, where something was. */
  measured: measure,
  threshold: measure,
  /**
   * What it does to the work: `stop` ends what runs, `freeze` lets it stand still, `finish` lets it end, `wait` only takes nothing new.
   * `work` objects to nothing: it says why this machine works.
   */
  action: z.enum(['stop', 'freeze', 'finish', 'wait', 'work']),
})
export type StateReasonView = z.output<typeof stateReasonSchema>

/** A task that runs at this moment. */
export const runningTaskSchema = z.object({
  lease: z.string(),
  campaign: z.string(),
  /** Node id of the requester, and what it calls itself; not verified. */
  requester: z.string(),
  name: z.string().nullable(),
  purpose: z.string(),
  kind: z.string(),
  since: at,
  /** Longest time that it may run, and when it will have run so long; null until it runs. Older agents do not say. */
  limitMs: z.number().optional(),
  ends: at.nullable().optional(),
  /** Id of the consent, as `/v1/consents/:id` knows it. */
  consent: z.string(),
})
export type RunningTaskView = z.output<typeof runningTaskSchema>

export const stateSchema = z.object({
  /** `unused`: no consent is live, so nobody may use this machine. */
  state: z.enum(['working', 'waiting', 'paused', 'finishing', 'unused']),
  since: at,
  /** When a pause ends by itself; null when it does not. */
  until: at.nullable(),
  /** When work is expected to go on; null when that is not known. */
  next: at.nullable(),
  /** Why it works, or does not, or not fully; the deciding one first. Never empty. */
  reasons: z.array(stateReasonSchema),
  running: z.array(runningTaskSchema),
})
export type StateView = z.output<typeof stateSchema>

/** Longest pause: who wants a longer one pauses until resumed. */
export const MAX_PAUSE_MS = 31 * 24 * 3_600_000

/** `tomorrow`: until 06:00 of the next day by this machine's clock. `resumed`: until somebody resumes. */
export const pauseSchema = z.union([
  z.strictObject({ forMs: z.number().int().min(1000).max(MAX_PAUSE_MS) }),
  z.strictObject({ until: z.enum(['tomorrow', 'resumed']) }),
])
export type PauseRequest = z.input<typeof pauseSchema>

/**
 * What this machine did in a quarter of an hour. What is missing of it, the agent did not run, the machine slept, or nobody had a consent.
 */
const quarterSchema = z.object({
  /** When it began. */
  at: z.number(),
  /** Milliseconds in which tasks ran, in which the person had paused them, and in which there was a consent and no task. */
  worked: z.number(),
  paused: z.number(),
  waited: z.number(),
  /** What it waited for, by the code of the deciding reason, together as long as `waited`. Older agents do not say. */
  reasons: z.record(z.string(), z.number()).optional(),
})
export type QuarterView = z.output<typeof quarterSchema>

/** The last 24 hours, oldest first; quarters in which nothing was counted are missing. */
export const activitySchema = z.object({ quarters: z.array(quarterSchema) })
export type ActivityView = z.output<typeof activitySchema>

/** Work that no rule forbids, for a time. */
export const runAnywaySchema = z.strictObject({
  forMs: z
    .number()
    .int()
    .min(1000)
    .max(24 * 3_600_000),
})
export type RunAnywayRequest = z.input<typeof runAnywaySchema>

/** Whether this machine works now, and the user's overrides. */
export const workRoutes = {
  state: get('/v1/state', {
    summary: 'Whether this machine works now, for whom, and why not',
    response: stateSchema,
  }),
  activity: get('/v1/activity', {
    summary: 'What this machine did in the last 24 hours',
    response: activitySchema,
  }),
  /** The pause survives a restart of the agent. */
  pause: post('/v1/pause', {
    summary: 'Stops all work and accepts no more, for a time or until resumed',
    body: pauseSchema,
    response: stateSchema,
  }),
  /** Also ends `runAnyway`. */
  resumeWork: post('/v1/resume', {
    summary: 'Resumes work after a pause or a finish request',
    response: stateSchema,
  }),
  finish: post('/v1/finish', {
    summary: 'Finishes running tasks and accepts no new ones',
    response: stateSchema,
  }),
  /** Consents and safety limits still apply. */
  runAnyway: post('/v1/run-anyway', {
    summary: 'Works for a time whatever the rules say',
    body: runAnywaySchema,
    response: stateSchema,
  }),
}
