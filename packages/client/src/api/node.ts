import { fromUtf8 } from '@askee/core'
import { z } from 'zod'
import { get, post } from '../route.ts'
import { readServerSentEvents } from '../transport.ts'
import { alarmSchema } from './alarms.ts'
import { auditHealthSchema } from './audit.ts'
import { campaignListSchema } from './campaigns.ts'
import { decimalStringSchema, queryInteger } from './common.ts'
import { damageSchema } from './damage.ts'
import { expirySchema } from './expiries.ts'
import { deviceKeySchema } from './keys.ts'
import { peerPathSchema } from './network.ts'
import { transfersSchema } from './transfers.ts'
import { volunteerWarningsSchema } from './trust.ts'
import { workStateSchema } from './work.ts'

const usageSchema = z.object({ used: z.number(), allowed: z.number() })

export const statusSchema = z.object({
  version: z.string(),
  /** The names of the features that this agent has. */
  features: z.array(z.string()),
  /** The installed version, if it differs from the running one. It takes effect when the agent restarts. */
  upgradedTo: z.string().optional(),
  /** The options that the agent was started with, typed or saved, each as `--name` or `--name=value`. Absent if no command started it. */
  options: z.array(z.string()).optional(),
  /** The open alarms, the most urgent first. */
  alarms: z.array(alarmSchema),
  /** What expires soon or has just expired, the earliest first. */
  expiries: z.array(expirySchema),
  node: z.string(),
  owner: z.string(),
  /** The key that encrypts all other secrets on disk. */
  deviceKey: deviceKeySchema,
  addresses: z.array(z.string()),
  /** A message for each configured address on which the agent cannot listen, with a remedy. */
  listenProblems: z.array(z.string()),
  /** On a project's server: why its certificate was not renewed, or that it is about to expire. */
  certificateProblem: z.string().optional(),
  /** Other requesters' notices about this node's volunteers. Omitted if there are none. */
  volunteerWarnings: volunteerWarningsSchema.optional(),
  /** The connected peers, or as many of them as the query's `peers` asks for. */
  peers: z.array(z.string()),
  /** The number of connected peers, and the limit. */
  connections: z.object({
    open: z.number().int(),
    limit: z.number().int(),
    /** What sets the limit: `option`, `memory`, `file-descriptors` or `default`. More may be added. */
    limitedBy: z.string(),
    /** How many peers were refused or disconnected since start-up because the node was full. */
    refused: z.number().int(),
    lastRefusedAt: z.number().nullable(),
    /** How the operator can raise the limit. */
    remedy: z.string(),
  }),
  /** The connection state of the bootstrap peers, including those from invitations. */
  firstPeers: z.array(
    z.object({
      address: z.string(),
      state: z.enum(['connected', 'connecting', 'failed']),
      /** For a failed connection, a stable name for the cause, such as `timeout` or `proxy-refused`. */
      cause: z.string().optional(),
      error: z.string().optional(),
      remedy: z.string().optional(),
    }),
  ),
  /** The path to each peer, the worst first. The query's `peers` limits their number. */
  paths: z.array(peerPathSchema),
  /** How many projects or volunteers can exchange no tasks with this node, and the path to one of them. Absent if there are none. */
  blockedPeers: z.object({ count: z.number().int(), example: peerPathSchema }).optional(),
  /** The STUN servers that the user has named or agreed to. */
  stunServers: z.array(z.string()),
  /** Count and total size of this node's requests and their responses since start-up. */
  exchanged: z.object({ messages: z.number().int(), bytes: z.number().int() }),
  executor: z.object({
    name: z.string(),
    engine: z.string(),
    engineVersion: z.string(),
    tier: z.string(),
    layers: z.array(z.string()),
    /** Every containment layer that the executor knows, including the missing ones. */
    report: z
      .array(z.object({ name: z.string(), state: z.enum(['enforced', 'missing']), detail: z.string() }))
      .default([]),
    /** Why tasks do not run with stronger containment. */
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
        /** The ID of the consent token that the task runs under. */
        consent: z.string(),
        state: z.string(),
      }),
    ),
    completed: z.number().int(),
    failed: z.number().int(),
    refused: z.number().int(),
    credit: z.record(z.string(), decimalStringSchema),
    /** CPU usage and limit of all tasks together, in percent of all CPUs. */
    processor: usageSchema,
    /** CPU time of tasks by requester in milliseconds, including earlier runs of the agent. */
    worked: z.record(z.string(), z.number()),
  }),
  storage: z.object({ bytes: z.number(), maxBytes: z.number() }),
  /** The transfers of this node as a volunteer. Those of its own jobs are in `campaigns`. */
  transfers: transfersSchema,
  /** The recent peak rate at which this node has sent data, or 0 if it is unknown. */
  uploadBytesPerSecond: z.number(),
  /** Bytes sent and received by calendar month, and the monthly cap of the rules. */
  traffic: z.object({
    monthBytes: z.number(),
    previousMonthBytes: z.number(),
    totalBytes: z.number(),
    capBytes: z.number().nullable(),
  }),
  /** Whether the rule `stay awake` keeps the machine awake now (`held`), or why not. Absent without that rule. */
  stayAwake: z.enum(['off', 'held', 'battery', 'unavailable']).optional(),
  /** The number of backup targets, the time of the newest backup, and problems. */
  backups: z.object({ places: z.number().int(), newest: z.number().nullable(), alarms: z.array(z.string()) }),
  /** Messages about unusual uses of the user's keys in the last week. */
  keyAlarms: z.array(z.string()),
  /** Damaged files that the user has yet to acknowledge. Omitted if there are none. */
  damage: z.array(damageSchema).optional(),
  consents: z.object({
    /** The consents that allow work now, newest first. */
    live: z.array(
      z.object({
        id: z.string(),
        requester: z.string(),
        purpose: z.string(),
        expires: z.number(),
        /** The number of tasks that are running under this consent. */
        running: z.number().int(),
        /** Current resource usage and limits. */
        use: z.object({
          /** The CPU use of the consent's busiest task, in percent of one CPU. `memoryBytes` also refers to a single task. */
          processor: usageSchema,
          memoryBytes: usageSchema,
          storageBytes: usageSchema,
          /** Traffic to and from the requester, averaged over a few seconds. */
          bytesPerSecond: usageSchema,
        }),
      }),
    ),
    suspended: z.number().int(),
    /** The number of unanswered invitations. */
    open: z.number().int(),
    /** The number of revoked, expired or refused consents. */
    over: z.number().int(),
  }),
  /** The campaigns that this node submitted. */
  campaigns: z.object({ running: campaignListSchema, over: z.number().int() }),
  audit: auditHealthSchema,
})
export type NodeStatusView = z.output<typeof statusSchema>

/**
 * One event of the event stream. `campaign` is empty for the types `state`, `audit-alarm`, `audit-evidence` and `gap`.
 * To resume the stream after this event, pass its `id` to `events`.
 */
export const eventSchema = z.looseObject({
  type: z.string(),
  campaign: z.string().default(''),
  id: z.string().optional(),
})
export type EventView = z.output<typeof eventSchema>

/**
 * A request for a URL that logs a browser in to the dashboard. Set `isSeen` if other users of this machine could see the URL,
 * for example in the process list. The URL then works only in a browser that runs under the same user account as the agent.
 */
export const loginUrlRequestSchema = z.strictObject({ isSeen: z.boolean().default(false) })

/** Routes for the agent as a whole: status, events, metrics, peers and life cycle. */
export const nodeRoutes = {
  status: get('/v1/status', {
    summary: 'What this agent is and does',
    query: z.object({ peers: queryInteger(0, Number.MAX_SAFE_INTEGER).optional() }),
    response: statusSchema,
    client: (send) => (signal?: AbortSignal, maxPeers?: number) =>
      send({ query: { peers: maxPeers }, signal }),
  }),
  /**
   * Streams events until the signal aborts or the agent stops. If the first event has the type `gap`, some were missed.
   * With `tasks: 'sampled'`, only the latest event about a task or volunteer is sent in each second. That suits a client which
   * only needs to know when to fetch again.
   */
  events: get('/v1/events', {
    summary: 'Streams events from now on, or after the event that `after` or Last-Event-ID names',
    query: z.object({
      after: z.string().optional().catch(undefined),
      tasks: z.enum(['all', 'sampled']).default('all'),
    }),
    response: 'events',
    client: (send) =>
      async function* (
        signal?: AbortSignal,
        after?: string,
        tasks?: 'all' | 'sampled',
      ): AsyncGenerator<EventView> {
        const answer = await send({ query: { after, tasks }, signal })
        for await (const data of readServerSentEvents(answer.parts()))
          yield eventSchema.parse(JSON.parse(data))
      },
  }),
  metrics: get('/metrics', {
    summary: 'Prometheus metrics of this agent',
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
  /** The returned login URL is valid for one minute. */
  openWindow: post('/v1/windows', {
    summary: 'Creates a one-time login URL for a browser',
    body: loginUrlRequestSchema,
    isBodyOptional: true,
    response: z.object({ url: z.url() }),
    client:
      (send) =>
      (options: z.input<typeof loginUrlRequestSchema> = {}) =>
        send({ body: options }),
  }),
  stop: post('/v1/stop', {
    summary: 'Stops the agent',
  }),
  restart: post('/v1/restart', {
    summary: 'Restarts the agent as soon as running tasks have ended',
    response: workStateSchema,
  }),
}
