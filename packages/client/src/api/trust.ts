import { voteSchema } from '@askee/projects/rating'
import { z } from 'zod'
import { get, post } from '../route.ts'
import { queryInteger } from './common.ts'

const zone = z.enum(['trusted', 'monitored', 'quarantined', 'isolated'])
export type TrustZoneView = z.output<typeof zone>

const trustedNodeSchema = z.object({
  node: z.string(),
  zone,
  /** When the node entered its current zone. */
  since: z.number(),
  /** When the node gets work again, or null if it gets work now. */
  until: z.number().nullable(),
  /** A conservative estimate of the node's reliability, from 0 to 1. */
  reputation: z.number(),
  /** The number of observations of each kind. Clients ignore unknown kinds. */
  seen: z.object({
    right: z.number().int(),
    wrong: z.number().int(),
    finished: z.number().int(),
    late: z.number().int(),
    absent: z.number().int(),
    declined: z.number().int(),
  }),
  /**
   * The median of other requesters' reports about this node. A report counts only if its author is followed or has computed correct
   * results for this agent. Omitted if there are too few such reports.
   */
  heard: z.object({ observers: z.number().int(), right: z.number(), wrong: z.number() }).optional(),
  /** Whether there is a fraud proof that anybody can verify. */
  proven: z.boolean().optional(),
  /** Present while a followed requester's notice quarantines the node. */
  audits: z.object({ passed: z.number().int(), required: z.number().int() }).optional(),
})
export type NodeTrustView = z.output<typeof trustedNodeSchema>

export const trustListSchema = z.array(trustedNodeSchema)

const trustSummarySchema = z.object({
  /** The number of volunteers in each zone. */
  zones: z.record(zone, z.number().int()),
  /** The first volunteers: those that are excluded from work, then the most recently seen. */
  nodes: trustListSchema,
})
export type TrustSummaryView = z.output<typeof trustSummarySchema>

const changeSchema = z.object({
  at: z.number(),
  zone,
  /**
   * Why the zone changed: `first-seen`, `right-results`, `time`, `wrong-result`, `broken-commitment`, `unlike-itself`,
   * `accepted`, `pardoned`, `notice`, `notice-ended`, `audits-passed`, `behavior` or `telemetry`.
   * Clients display unknown codes unchanged.
   */
  cause: z.string(),
  /** Set if the cause is `time` because a restriction expired, and not because trust decayed. */
  isExpiry: z.literal(true).optional(),
  /** The task on which the node misbehaved, if any. `against` counts the nodes that agreed on a different result. */
  task: z.string().nullable(),
  purpose: z.string().nullable(),
  against: z.number().int().nullable(),
})
export type TrustChangeView = z.output<typeof changeSchema>

const rankSchema = z.object({
  /** How many other volunteers rank below this node when tasks are assigned. `others` is the number of all other volunteers. */
  before: z.number().int(),
  others: z.number().int(),
  /** Reasons for the rank: `reliable`, `unreliable`, `reputable`, `unproven`, `quick` or `slow`. More may be added. */
  reasons: z.array(z.string()),
  /** Consecutive unanswered requests. While there are any, the node gets one task at a time. */
  failures: z.number().int(),
})

export const trustHistorySchema = trustedNodeSchema.extend({
  /** Zone changes, oldest first. */
  changes: z.array(changeSchema),
  /** The node's rank when tasks are assigned. Null if it has offered no work since this agent started. */
  asked: rankSchema.nullable(),
  /** Its latest answer that has a verdict, as the volunteer sees it. Absent if there was none since this agent started. */
  lastVote: voteSchema.optional(),
})
export type TrustHistoryView = z.output<typeof trustHistorySchema>

const zoneNoticesSchema = z.object({
  /** The requesters whose notices quarantine a node here. */
  following: z.array(z.object({ requester: z.string(), source: z.enum(['followed', 'fleet']) })),
  total: z.number().int(),
  /** One for each issuer and node: this node's own, then those of followed requesters, then the others. */
  notices: z.array(
    z.object({
      issuer: z.string(),
      source: z.enum(['own', 'followed', 'fleet', 'other']),
      node: z.string(),
      /** The node's zone at the issuer. */
      zone: z.enum(['quarantined', 'isolated']),
      at: z.number(),
      until: z.number(),
      /** Whether the issuer claims to serve a proof. */
      hasProof: z.boolean(),
      /** How this agent treats the node. `audited` means more audits, and `none` that the node is this agent. */
      effect: z.enum(['isolated', 'quarantined', 'audited', 'none']),
    }),
  ),
})
export type ZoneNoticesView = z.output<typeof zoneNoticesSchema>

export const volunteerWarningsSchema = z.object({
  /** The number of issuers with a warning. */
  total: z.number().int(),
  /** The first few warnings, one for each issuer. Those of followed requesters come first. */
  warnings: z.array(
    z.object({
      issuer: z.string(),
      /** The name that the issuer gives for itself, if known. It is untrusted text, and nobody has checked it. */
      name: z.string().nullable(),
      source: z.enum(['followed', 'fleet', 'other']),
      /** The first few volunteers that the issuer accuses. `count` is the number of all. */
      volunteers: z.array(z.string()),
      count: z.number().int(),
      /** Whether any of them still gets work here. */
      isWorking: z.boolean(),
      until: z.number(),
      /** The warning in English for a terminal, with the commands that act on it. */
      message: z.string(),
    }),
  ),
})
export type VolunteerWarningsView = z.output<typeof volunteerWarningsSchema>

/** Routes for the trust records of volunteers that computed for this node. `node` is an ID or a unique part of one. */
export const trustRoutes = {
  /** Lists the volunteers, most recently seen first. */
  trust: get('/v1/trust', {
    summary: 'What this computer’s campaigns saw of each volunteer, and its zone',
    response: trustListSchema,
  }),
  trustSummary: get('/v1/trust-summary', {
    summary: 'The number of volunteers in each zone, and the first of them',
    query: z.strictObject({ limit: queryInteger(0, 1000).default(50) }),
    response: trustSummarySchema,
    client: (send) => (limit?: number) => send({ query: { limit } }),
  }),
  zoneNotices: get('/v1/zone-notices', {
    summary: 'The followed requesters, and the computers that requesters have excluded for wrong results',
    query: z.strictObject({ limit: queryInteger(0, 100_000).default(200) }),
    response: zoneNoticesSchema,
    client: (send) => (limit?: number) => send({ query: { limit } }),
  }),
  volunteerWarnings: get('/v1/volunteer-warnings', {
    summary: 'Other requesters’ notices about this computer’s volunteers, on which the user has not acted',
    response: volunteerWarningsSchema,
    client: (send) => (signal?: AbortSignal) => send({ signal }),
  }),
  dismissWarnings: post('/v1/volunteer-warnings/dismiss', {
    summary: 'Hides the present warnings about volunteers; their notices keep their effect',
  }),
  /** @throws AskeeError `trust/node-id`, `trust/self` */
  follow: post('/v1/trust/:node/follow', {
    summary:
      'Lets a requester’s notices quarantine computers here, and fetches its report; needs its whole ID',
  }),
  /** @throws AskeeError `trust/node-id`, `trust/not-followed`, `trust/fleet` */
  unfollow: post('/v1/trust/:node/unfollow', {
    summary: 'Stops following a requester, and ends the quarantines that it caused',
  }),
  publishProofs: post('/v1/campaigns/:id/publish-proofs', {
    summary:
      'Publishes a campaign’s present and future proofs of wrong results, with its program and the disputed inputs',
    response: z.object({
      campaign: z.string(),
      published: z.array(z.string()),
      withheld: z.array(z.string()),
    }),
  }),
  /** @throws AskeeError `trust/unknown-node`, `trust/ambiguous-node` */
  trustHistory: get('/v1/trust/:node', {
    summary: 'One volunteer, and how it came into its zone',
    response: trustHistorySchema,
  }),
  /** @throws AskeeError `trust/no-proof`, and the errors of `trustHistory` */
  fraudProof: get('/v1/trust/:node/proof', {
    summary: 'A proof, which anybody can verify, that the volunteer gave a wrong result',
    response: 'bytes',
    client: (send) => async (node: string) => (await send({ params: { node } })).bytes(),
  }),
}
