import { fromUtf8 } from '@askee/core'
import { z } from 'zod'
import { get, post } from '../route.ts'
import { eventData } from '../transport.ts'
import { auditStandingSchema } from './audit.ts'
import { campaignListSchema } from './campaigns.ts'
import { decimal } from './common.ts'
import { deviceKeySchema } from './keys.ts'
import { stateSchema } from './work.ts'

const useSchema = z.object({ used: z.number(), allowed: z.number() })

export const statusSchema = z.object({
  version: z.string(),
  /** The version that is installed by now, where that is another one: it runs when the agent is started again. */
  upgradedTo: z.string().optional(),
  node: z.string(),
  owner: z.string(),
  /** What locks everything else on disk. */
  deviceKey: deviceKeySchema,
  addresses: z.array(z.string()),
  /** Why the agent does not listen on some of its configured addresses, each with a next step. Missing in older agents. */
  listenProblems: z.array(z.string()).optional(),
  peers: z.array(z.string()),
  /** Requests of this node and their answers since its start, and the bytes in both. Older agents do not say. */
  exchanged: z.object({ messages: z.number().int(), bytes: z.number().int() }).optional(),
  executor: z.object({
    name: z.string(),
    engine: z.string(),
    engineVersion: z.string(),
    tier: z.string(),
    layers: z.array(z.string()),
    /** Every layer the executor knows of, the missing ones too. */
    report: z
      .array(z.object({ name: z.string(), state: z.enum(['enforced', 'missing']), detail: z.string() }))
      .default([]),
    /** Why no stronger executor was taken. */
    reason: z.string().optional(),
  }),
  worker: z.object({
    slots: z.number().int(),
    leases: z.array(
      z.object({
        lease: z.string(),
        campaign: z.string(),
        task: z.string(),
        requester: z.string(),
        /** The token that it runs under. */
        consent: z.string(),
        state: z.string(),
      }),
    ),
    completed: z.number().int(),
    failed: z.number().int(),
    refused: z.number().int(),
    credit: z.record(z.string(), decimal),
    /** Per cent of all processors that all tasks together take now, and may. Older agents do not say. */
    processor: useSchema.optional(),
    /** Processor time of tasks by requester, in milliseconds, over restarts. Older agents do not say. */
    worked: z.record(z.string(), z.number()).optional(),
  }),
  storage: z.object({ bytes: z.number(), maxBytes: z.number() }),
  /** Places with backups, when the newest was made, and what is wrong. Older agents do not say. */
  backups: z
    .object({ places: z.number().int(), newest: z.number().nullable(), alarms: z.array(z.string()) })
    .optional(),
  /** Unusual uses of the person's keys in the last week, in words. Older agents do not say. */
  keyAlarms: z.array(z.string()).optional(),
  /** What this machine's owner allows. */
  consents: z.object({
    /** Under which work may be done now, the newest first. */
    live: z.array(
      z.object({
        id: z.string(),
        requester: z.string(),
        purpose: z.string(),
        expires: z.number(),
        /** Tasks under it that run at this moment. */
        running: z.number().int(),
        /** What its work takes now, and may. Older agents do not say. */
        use: z
          .object({
            /** Of the task that takes most: per cent of one processor, and memory. */
            processor: useSchema,
            memoryBytes: useSchema,
            storageBytes: useSchema,
            /** To and from the requester, averaged over some seconds. */
            bytesPerSecond: useSchema,
          })
          .optional(),
      }),
    ),
    suspended: z.number().int(),
    /** Invitations that nobody answered. */
    open: z.number().int(),
    /** Revoked, expired or refused. */
    over: z.number().int(),
  }),
  /** What this node asks of others. */
  campaigns: z.object({ running: campaignListSchema, over: z.number().int() }),
  /** What others have seen of this node's log, and what speaks against it. */
  audit: auditStandingSchema,
})
export type StatusView = z.output<typeof statusSchema>

/**
 * One line of the event stream. What is of no campaign (`state`, `audit-alarm`, `audit-evidence`, `gap`) has an empty one. `id` is for
 * `events` to go on after it.
 */
export const eventSchema = z.looseObject({
  type: z.string(),
  campaign: z.string().default(''),
  id: z.string().optional(),
})
export type EventView = z.output<typeof eventSchema>

/** An address for a browser. One that other users may see, as in the list of processes, is good for browsers of this user alone. */
export const windowSchema = z.strictObject({ isSeen: z.boolean().default(false) })

/** The agent as a whole: status, events, metrics, peers and lifecycle. */
export const nodeRoutes = {
  status: get('/v1/status', {
    summary: 'What this node is and does',
    response: statusSchema,
    client: (send) => (signal?: AbortSignal) => send({ signal }),
  }),
  /** Ends when the signal aborts or the agent stops. Starts with a `gap` event if too many were missed since `after`. */
  events: get('/v1/events', {
    summary: 'Streams events from now on, or after the event that `after` or Last-Event-ID names',
    query: z.object({ after: z.string().optional().catch(undefined) }),
    response: 'events',
    client: (send) =>
      async function* (signal?: AbortSignal, after?: string): AsyncGenerator<EventView> {
        const answer = await send({ query: { after }, signal })
        for await (const data of eventData(answer.parts())) yield eventSchema.parse(JSON.parse(data))
      },
  }),
  metrics: get('/metrics', {
    summary: 'Prometheus metrics of this node',
    response: 'text',
    client: (send) => async () => fromUtf8(await (await send({})).bytes()),
  }),
  openApi: get('/v1/openapi.json', {
    summary: 'This description',
    response: z.looseObject({}),
  }),
  dial: post('/v1/peers', {
    summary: 'Connects to a peer',
    body: z.strictObject({ address: z.string().max(512) }),
    response: z.object({ node: z.string() }),
    client: (send) => (address: string) => send({ body: { address } }),
  }),
  /** The URL is valid for one minute. */
  openWindow: post('/v1/windows', {
    summary: 'Creates a one-time login URL for a browser',
    body: windowSchema,
    isBodyOptional: true,
    response: z.object({ url: z.url() }),
    client:
      (send) =>
      (options: z.input<typeof windowSchema> = {}) =>
        send({ body: options }),
  }),
  stop: post('/v1/stop', {
    summary: 'Stops the agent',
  }),
  restart: post('/v1/restart', {
    summary: 'Restarts the agent as soon as running tasks have ended',
    response: stateSchema,
  }),
}
