import { DAY } from '@askee/core/units'
import type { GovernorReasonCode } from '@askee/idle/governor/rules'
import { z } from 'zod'
import type { ProblemCause } from '../problems.ts'
import { get, post } from '../route.ts'
import type { StandingStatusView } from './admission.ts'
import { damageSchema } from './damage.ts'
import { transfersSchema } from './transfers.ts'

const at = z.number()
const measure = z.union([z.number(), z.string()]).nullable()

/** The codes of the reasons that this version gives. Each has a text in every language. */
export type ReasonCode =
  GovernorReasonCode | `admission/${Exclude<StandingStatusView, 'admitted'>}` | `task/${ProblemCause}`

/** A reason why the machine is or is not working. Clients choose the text by `code`. */
export const stateReasonSchema = z.object({
  /** A `ReasonCode`, such as `person/paused`, or a code that a newer agent has added. */
  code: z.string(),
  /** Where the reason comes from. The values are in order of precedence: an earlier one overrides a later one. */
  source: z.enum(['consent', 'stop', 'person', 'safety', 'rules', 'work']),
  since: at,
  /** When the reason stops applying by itself. Null if it never does, or if the time is unknown. */
  until: at.nullable(),
  /** The measured value that was compared with `threshold`, or null if this reason is not based on a measurement. */
  measured: measure,
  threshold: measure,
  /**
   * The effect on tasks: `stop` ends them, `freeze` suspends them, `finish` lets them complete, and `wait` only
   * declines new ones. `work` restricts nothing: it explains why the machine works.
   */
  action: z.enum(['stop', 'freeze', 'finish', 'wait', 'work']),
  /** For the codes `admission/*` and `task/*`, the name that the project claims, which is not verified. */
  project: z.string().nullable().optional(),
  /** For the codes `task/*` and `work/uncovered`, the error behind the reason. Its message may quote other nodes. */
  error: z.object({ code: z.string(), message: z.string().optional() }).optional(),
})
export type StateReasonView = z.output<typeof stateReasonSchema>

export const runningTaskSchema = z.object({
  lease: z.string(),
  campaign: z.string(),
  /** The requester's node ID. `name` is the name that the requester claims, which is not verified. */
  requester: z.string(),
  name: z.string().nullable(),
  purpose: z.string(),
  kind: z.string(),
  since: at,
  /** The task's time limit in milliseconds. */
  limitMs: z.number(),
  /** When the task reaches its time limit, or null until it runs. */
  ends: at.nullable(),
  /** The consent's ID for `/v1/consents/:id`. */
  consent: z.string(),
})
export type RunningTaskView = z.output<typeof runningTaskSchema>

export const workStateSchema = z.object({
  /** What the machine is doing. `unused`: no consent is live, so no requester may use the machine. */
  state: z.enum(['working', 'waiting', 'paused', 'finishing', 'unused']),
  since: at,
  /** When a pause ends automatically, or null if it does not. */
  until: at.nullable(),
  /** When work is expected to resume, or null if that is unknown. */
  next: at.nullable(),
  /** The reasons for the state, the decisive one first. Never empty. */
  reasons: z.array(stateReasonSchema),
  running: z.array(runningTaskSchema),
  transfers: transfersSchema,
  /** Damaged files that the user has yet to acknowledge. Omitted if there are none. */
  damage: z.array(damageSchema).optional(),
})
export type WorkStateView = z.output<typeof workStateSchema>

/** Maximum duration of a timed pause. A longer pause has no end time, and lasts until the user resumes work. */
export const MAX_PAUSE_MS = 31 * DAY

/** A request to pause work: for a duration, until 06:00 local time (`tomorrow`), or until the user resumes (`resumed`). */
export const pauseRequestSchema = z.union([
  z.strictObject({ forMs: z.number().int().min(1000).max(MAX_PAUSE_MS) }),
  z.strictObject({ until: z.enum(['tomorrow', 'resumed']) }),
])
export type PauseRequest = z.input<typeof pauseRequestSchema>

/** One quarter hour's activity. Time is not counted while the agent is stopped, the machine sleeps or no consent is live. */
const quarterSchema = z.object({
  /** The start of the interval. */
  at: z.number(),
  /** Milliseconds in which tasks ran. `paused` is the time in which the user had paused work, and `waited` is the rest. */
  worked: z.number(),
  paused: z.number(),
  waited: z.number(),
  /** The `waited` time, broken down by the code of the main reason for waiting. */
  reasons: z.record(z.string(), z.number()),
})
export type QuarterHourActivityView = z.output<typeof quarterSchema>

/** The machine's activity in the last 24 hours, oldest first. Intervals without counted time are omitted. */
export const activitySchema = z.object({ quarters: z.array(quarterSchema) })
export type ActivityView = z.output<typeof activitySchema>

/** How long to work regardless of the rules. */
export const runAnywayRequestSchema = z.strictObject({
  forMs: z.number().int().min(1000).max(DAY),
  /** Whether the rules that limit traffic still apply. Default: false. */
  keepTrafficRules: z.boolean().optional(),
})
export type RunAnywayRequest = z.input<typeof runAnywayRequestSchema>

/** Routes for whether this machine works now, and for the user's overrides. */
export const workRoutes = {
  state: get('/v1/state', {
    summary: 'Whether this computer works now, for whom, and why not',
    response: workStateSchema,
  }),
  /** While the sandbox does not start, the state has the reason `task/sandbox`. */
  checkSandbox: post('/v1/sandbox/check', {
    summary: 'Starts the sandbox as for a task, and returns why that failed, or null',
    response: z.object({ problem: z.string().nullable() }),
  }),
  activity: get('/v1/activity', {
    summary: 'What this computer did in the last 24 hours',
    response: activitySchema,
  }),
  /** The pause survives a restart of the agent. */
  pause: post('/v1/pause', {
    summary: 'Stops all work and accepts no more, for a time or until resumed',
    body: pauseRequestSchema,
    response: workStateSchema,
  }),
  /** Resuming also ends a `runAnyway` override. */
  resumeWork: post('/v1/resume', {
    summary: 'Resumes work after a pause or a finish request',
    response: workStateSchema,
  }),
  finish: post('/v1/finish', {
    summary: 'Finishes running tasks and accepts no new ones',
    response: workStateSchema,
  }),
  /** Overrides only when the rules allow work. Their CPU share, consents and safety limits still apply. */
  runAnyway: post('/v1/run-anyway', {
    summary: 'Works for a time without waiting for the rules',
    body: runAnywayRequestSchema,
    response: workStateSchema,
  }),
}
