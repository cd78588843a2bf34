import { z } from 'zod'
import { get, post } from '../route.ts'

const tier = z.union([z.literal(1), z.literal(2), z.literal(3)])

/** The state of impostor and anomaly detection for each partner. Times are milliseconds since 1970. */
export const behaviorListSchema = z.array(
  z.object({
    peer: z.string(),
    /** The partner's name, as untrusted text. */
    name: z.string().nullable(),
    /**
     * The phase of impostor detection for this partner. `genesis`: the two nodes share no secret yet. `baseline`: their first
     * day with a secret, in which no alarms are raised. `active`: impostors raise alarms.
     */
    phase: z.enum(['genesis', 'baseline', 'active']),
    since: z.number().nullable(),
    /**
     * The open alarm, or null. `impostor`: a peer uses the partner's keys, but its messages have the wrong markers. `copy`:
     * two peers use the partner's keys, and both send the right markers.
     */
    alarm: z.object({ at: z.number(), cause: z.enum(['impostor', 'copy']) }).nullable(),
    /** Set while the kinds or the rate of the partner's messages are unusual. This is no alarm: a campaign can be the cause. */
    odd: z.object({ since: z.number() }).nullable(),
    /** The isolation tier for the partner's tasks: 2 during an anomaly, and 3 for an hour after a demotion. */
    tier,
  }),
)
export type BehaviorView = z.output<typeof behaviorListSchema>[number]

const mappedSource = { source: z.string().trim().min(1).max(200), node: z.string().max(64) }

const evidenceSchema = z.object({
  score: z.number(),
  rate: z.number(),
  mixture: z.number(),
  failures: z.number(),
  events: z.number(),
  usualEvents: z.number(),
  failed: z.number(),
  usualFailed: z.number(),
  newTypes: z.array(z.string()),
  mostly: z.object({ type: z.string(), share: z.number(), usualShare: z.number() }).nullable(),
})

/** A period of password guessing against WordPress, from its first attempt to its last. */
const guessingSchema = z.object({
  script: z.enum(['wp-login.php', 'xmlrpc.php']),
  since: z.number(),
  until: z.number(),
  isOver: z.boolean(),
  /** The number of attempts, of which the server refused `blocked`. */
  attempts: z.number(),
  blocked: z.number(),
  addresses: z.array(z.object({ address: z.string(), attempts: z.number() })),
  hasMoreAddresses: z.boolean(),
  /** Logins that were answered like a correct password, from addresses that had been guessing. */
  logins: z.array(z.object({ address: z.string(), at: z.number() })),
})

/** A source's state, in the format of `askee monitor watch --json`. */
const sourceReportSchema = z.object({
  source: z.string(),
  state: z.enum(['learning', 'usual', 'odd', 'silent']),
  tier,
  events: z.number(),
  first: z.number().optional(),
  last: z.number(),
  odd: z
    .array(
      z.object({ since: z.number(), until: z.number(), isOver: z.boolean(), tier, evidence: evidenceSchema }),
    )
    .readonly(),
  /** Present only for a source that has an access log. */
  guessing: z.array(guessingSchema).readonly().optional(),
})

const telemetrySchema = z.object({
  /** The watched folder, or null. */
  folder: z.string().nullable(),
  /** Why the folder cannot be watched at present. */
  problem: z.string().nullable(),
  /** `report` is null until the source has an event. */
  sources: z.array(
    z.object({ ...mappedSource, demotedUntil: z.number().nullable(), report: sourceReportSchema.nullable() }),
  ),
  /** Some of the sources in the folder that are mapped to no node. */
  unmapped: z.array(z.string()),
  /** The most recent invalid lines. */
  damages: z.array(
    z.object({
      file: z.string(),
      count: z.number(),
      first: z.array(z.object({ line: z.number(), why: z.string() })),
    }),
  ),
  /** The files that are not read, each with the reason. */
  skipped: z.array(z.object({ file: z.string(), why: z.string() })),
})
export type TelemetryView = z.output<typeof telemetrySchema>

/** Routes for detecting impostors and anomalies among this node's partners. */
export const behaviorRoutes = {
  behavior: get('/v1/behavior', {
    summary: 'Whether each partner matches its known behavior',
    response: behaviorListSchema,
  }),
  /**
   * Clears a node's alarm or demotion. `node` is its ID, or a part of it that is unique among such nodes.
   * @throws AskeeError `behavior/no-alarm`, `behavior/ambiguous-node`
   */
  acceptBehavior: post('/v1/behavior/:node/accept', {
    summary: 'Marks the alarm about this computer as a false alarm',
    response: behaviorListSchema,
  }),
  telemetry: get('/v1/telemetry', {
    summary: 'The sources of the watched telemetry folder, and the computers that they demote',
    response: telemetrySchema,
  }),
  /** Replaces the folder and all mappings. @throws AskeeError `file/*`, `keys/node-id` */
  attachTelemetry: post('/v1/telemetry/attach', {
    summary: 'Watches a telemetry folder, and maps its sources to computers',
    body: z.strictObject({
      folder: z.string().min(1).max(4096),
      sources: z.array(z.strictObject(mappedSource)).min(1).max(256),
    }),
    response: telemetrySchema,
  }),
  detachTelemetry: post('/v1/telemetry/detach', {
    summary: 'Stops watching telemetry, and forgets its baselines',
    response: telemetrySchema,
  }),
}
