import { z } from 'zod'
import { get } from '../route.ts'

const zone = z.enum(['trusted', 'monitored', 'quarantined', 'isolated'])
export type ZoneView = z.output<typeof zone>

const trustedNodeSchema = z.object({
  node: z.string(),
  zone,
  /** Since when it is in its zone, and when it gets work again; null while it does. */
  since: z.number(),
  until: z.number().nullable(),
  /** 0 to 1: what is left after all doubt. */
  reputation: z.number(),
  /** How often each was seen. A reader passes over what it does not know. */
  seen: z.object({
    right: z.number().int(),
    wrong: z.number().int(),
    finished: z.number().int(),
    late: z.number().int(),
    absent: z.number().int(),
    declined: z.number().int(),
  }),
  /** What the median of others saw whose own results were right here; none where these are too few. Agents of version 0.1 do not say it. */
  heard: z.object({ observers: z.number().int(), right: z.number(), wrong: z.number() }).optional(),
  /** Whether there is a proof that anybody can check. */
  proven: z.boolean().optional(),
})
export type TrustedNodeView = z.output<typeof trustedNodeSchema>

export const trustListSchema = z.array(trustedNodeSchema)

const changeSchema = z.object({
  at: z.number(),
  zone,
  /** `first-seen`, `right-results`, `time`, `wrong-result`, `broken-commitment`, `unlike-itself`, `accepted`, `pardoned`; a reader shows a code that it does not know. */
  cause: z.string(),
  /** Of a fault: where it was found, what for, and how many others agreed on another result. */
  task: z.string().nullable(),
  purpose: z.string().nullable(),
  against: z.number().int().nullable(),
})
export type TrustChangeView = z.output<typeof changeSchema>

const askedSchema = z.object({
  /** How many of so many others are asked after it. */
  before: z.number().int(),
  others: z.number().int(),
  /** `reliable`, `unreliable`, `reputable`, `unproven`, `quick`, `slow`; a reader passes over what it does not know. */
  reasons: z.array(z.string()),
  /** Times that it gave no answer, in a row: as long as there are any it gets one task at a time. */
  failures: z.number().int(),
})

export const trustHistorySchema = trustedNodeSchema.extend({
  /** The oldest change first. */
  changes: z.array(changeSchema),
  /** When it gets its turn; null when it did not offer itself since the agent started, and missing where an older agent answers. */
  asked: askedSchema.nullish(),
})
export type TrustHistoryView = z.output<typeof trustHistorySchema>

/** The trust records of volunteers that computed for this node. `node` is an ID or a unique part of one. */
export const trustRoutes = {
  /** Most recently seen first. */
  trust: get('/v1/trust', {
    summary: 'What this node’s campaigns saw of each volunteer, and its zone',
    response: trustListSchema,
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
