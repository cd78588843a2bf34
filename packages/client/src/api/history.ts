import { z } from 'zod'
import { get } from '../route.ts'

/** Events before `until` may be missing. */
const gapSchema = z.object({ cause: z.enum(['dropped', 'restarted']), until: z.number() }).nullable()
export type HistoryGapView = z.output<typeof gapSchema>

/** The label of each listed machine, or else its own name, which is untrusted text. */
const namesSchema = z.record(z.string(), z.string())

const eventSchema = z.object({
  at: z.number(),
  /** The volunteer, or null for the requester and its referee. */
  node: z.string().nullable(),
  durationMs: z.number().optional(),
  isOngoing: z.literal(true).optional(),
})

const storyEventSchema = z.discriminatedUnion('type', [
  eventSchema.extend({ type: z.literal('assigned'), role: z.enum(['replica', 'backup', 'audit', 'probe']) }),
  eventSchema.extend({
    type: z.literal('transfer'),
    kind: z.enum(['program', 'input', 'shared-data', 'result', 'checkpoint']),
    bytes: z.number(),
  }),
  eventSchema.extend({
    type: z.literal('lost'),
    cause: z.enum([
      'time',
      'memory',
      'failed',
      'limits',
      'returned',
      'consent',
      'connection',
      'withheld',
      'excluded',
      'other',
    ]),
    reason: z.string(),
  }),
  eventSchema.extend({ type: z.enum(['undecidable', 'referee-failed']), reason: z.string() }),
  eventSchema.extend({
    type: z.enum([
      'queued',
      'computing',
      'audit',
      'frozen',
      'unreachable',
      'answered',
      'credited',
      'rejected',
      'cancelled',
      'accused',
      'checkpoint',
      'disputed',
      'referee-requested',
      'refereed',
      'accepted',
      'reopened',
    ]),
  }),
])
export type StoryEventView = z.output<typeof storyEventSchema>

const storySchema = z.object({ events: z.array(storyEventSchema), gap: gapSchema, names: namesSchema })
export type TaskStoryView = z.output<typeof storySchema>

const laneSchema = z.object({
  activity: z.enum(['transfer', 'computing', 'audit', 'frozen', 'unreachable']),
  /** The mean number of simultaneous tasks or transfers in each of the period's equal intervals. */
  levels: z.array(z.number()),
  peak: z.number(),
  totalMs: z.number(),
})
export type TimelineLaneView = z.output<typeof laneSchema>

const timelineQuerySchema = z.strictObject({
  offset: z.coerce.number().int().min(0).default(0),
  limit: z.coerce.number().int().min(1).max(100).default(10),
  lastMs: z.coerce.number().int().min(1000).optional(),
  /** A part of a machine's id or shown name. */
  search: z.string().max(200).default(''),
})

const timelineSchema = z.object({
  from: z.number(),
  to: z.number(),
  gap: gapSchema,
  /** The sum of all matching machines, without the referee. */
  total: z.array(laneSchema),
  referee: z.array(laneSchema),
  machines: z.array(z.object({ node: z.string(), lanes: z.array(laneSchema) })),
  machineCount: z.number(),
  names: namesSchema,
})
export type TimelineView = z.output<typeof timelineSchema>

/** Routes for the recent events of campaigns, which the agent keeps in memory. */
export const historyRoutes = {
  /** @throws AskeeError `compute/unknown-task` */
  taskStory: get('/v1/campaigns/:id/story', {
    summary: 'What happened to one task, oldest event first',
    query: z.strictObject({ task: z.coerce.number().int().min(0) }),
    response: storySchema,
    client: (send) => (id: string, task: number) => send({ params: { id }, query: { task } }),
  }),
  jobTimeline: get('/v1/campaigns/:id/timeline', {
    summary: "What each computer did over time for a campaign's whole job",
    query: timelineQuerySchema,
    response: timelineSchema,
    client:
      (send) =>
      (id: string, query: Partial<z.output<typeof timelineQuerySchema>> = {}) =>
        send({ params: { id }, query }),
  }),
}
