import { z } from 'zod'
import { get, post } from '../route.ts'

const at = z.number()
const measure = z.union([z.number(), z.string()]).nullable()

/** One reason for the work state. Clients choose the text by `code`, and display unknown codes unchanged. */
export const stateReasonSchema = z.object({
  /** For instance `consent/none`, `person/paused`, `person/finishing`, `safety/log-held`, `work/none`. */
  code: z.string(),
  /** The origin of the reason, in order of precedence: an earlier source overrides a later one. */
  source: z.enum(['consent', 'stop', 'person', 'safety', 'rules', 'work']),
  since: at,
  /** When the reason ends automatically, or null if it does not or the time is unknown. */
  until: at.nullable(),
  /** The measured value and its threshold, if the reason has them. */
  measured: measure,
  threshold: measure,
  /**
   * The effect on tasks: `stop` ends them, `freeze` suspends them, `finish` lets them complete, and `wait` only
   * declines new ones. `work` restricts nothing: it explains why the machine works.
   */
  action: z.enum(['stop', 'freeze', 'finish', 'wait', 'work']),
})
export type StateReasonView = z.output<typeof stateReasonSchema>

/** A running task. */
export const runningTaskSchema = z.object({
  lease: z.string(),
  campaign: z.string(),
  /** The requester's node ID. `name` is its own claim and is not verified. */
  requester: z.string(),
  name: z.string().nullable(),
  purpose: z.string(),
  kind: z.string(),
  since: at,
  /** The task's time limit, and when it will be reached (null until the task runs). Older agents omit both. */
  limitMs: z.number().optional(),
  ends: at.nullable().optional(),
  /** The consent's ID for `/v1/consents/:id`. */
  consent: z.string(),
})
export type RunningTaskView = z.output<typeof runningTaskSchema>

export const stateSchema = z.object({
  /** `unused`: no consent is live, so nobody may use this machine. */
  state: z.enum(['working', 'waiting', 'paused', 'finishing', 'unused']),
  since: at,
  /** When a pause ends automatically, or null if it does not. */
  until: at.nullable(),
  /** When work is expected to resume, or null if that is unknown. */
  next: at.nullable(),
  /** The reasons for the state, the decisive one first. Never empty. */
  reasons: z.array(stateReasonSchema),
  running: z.array(runningTaskSchema),
})
export type StateView = z.output<typeof stateSchema>

/** The longest timed pause. For a longer one, pause until resumed. */
export const MAX_PAUSE_MS = 31 * 24 * 3_600_000

/** `tomorrow`: until 06:00 local time on the next day. `resumed`: until the user resumes. */
export const pauseSchema = z.union([
  z.strictObject({ forMs: z.number().int().min(1000).max(MAX_PAUSE_MS) }),
  z.strictObject({ until: z.enum(['tomorrow', 'resumed']) }),
])
export type PauseRequest = z.input<typeof pauseSchema>

/**
 * The machine's activity in a quarter of an hour. In uncounted time, the agent was not running, the machine slept, or
 * no consent was live.
 */
const quarterSchema = z.object({
  /** The start of the interval. */
  at: z.number(),
  /** Milliseconds in which tasks ran, in which the user had paused work, and in which a consent was live but no task ran. */
  worked: z.number(),
  paused: z.number(),
  waited: z.number(),
  /** `waited`, broken down by the code of the decisive reason. Older agents omit it. */
  reasons: z.record(z.string(), z.number()).optional(),
})
export type QuarterHourView = z.output<typeof quarterSchema>

/** The last 24 hours, oldest first. Intervals without counted time are omitted. */
export const activitySchema = z.object({ quarters: z.array(quarterSchema) })
export type ActivityView = z.output<typeof activitySchema>

/** How long to work regardless of the rules. */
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
