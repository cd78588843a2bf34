import { z } from 'zod'
import { get, post } from '../route.ts'

const trait = z.number().min(0).max(1)

export const personalitySchema = z.object({
  /** Of the key that signs for it; it stays when the personality moves to another node. */
  id: z.string(),
  /** SHA-256 of its traits and quirks, as others are told. */
  hash: z.string(),
  /** Milliseconds since 1970; null where it came back and nobody has told yet. */
  birth: z.number().nullable(),
  /** A continent, if the person said one. */
  place: z.string().nullable(),
  traits: z.object({
    precision: trait,
    paranoia: trait,
    patience: trait,
    formality: trait,
    creativity: trait,
  }),
  /** A reader shows a habit that it does not know. */
  quirks: z.record(z.string(), z.string()),
  /** After a loss: what those say who had known it. Null where nothing was lost. */
  recovery: z
    .object({
      since: z.number(),
      /** `new`: fewer than ten interactions are remembered. `restored`: they are proven. `hybrid`: some of them are. */
      outcome: z.enum(['new', 'restored', 'hybrid']),
      observations: z.number().int(),
      confidence: z.number(),
    })
    .nullable(),
  fragments: z.object({
    /** `on` and `off`: the person said so. `with-consent`: while a consent is live. */
    setting: z.enum(['on', 'off', 'with-consent']),
    /** Whether fragments are exchanged now. */
    active: z.boolean(),
    /** What others keep of this agent. */
    own: z.array(
      z.object({
        kind: z.string(),
        holders: z.array(z.string()),
        wanted: z.number().int(),
        /** When they were last given it; null while nobody has it. */
        at: z.number().nullable(),
      }),
    ),
    /** What this machine keeps for others, in memory. */
    others: z.object({ count: z.number().int(), bytes: z.number().int(), maxBytes: z.number().int() }),
  }),
})
export type PersonalityView = z.output<typeof personalitySchema>

const partnerSchema = z.object({
  node: z.string(),
  /** Null where it told none. */
  personality: z.string().nullable(),
  since: z.number(),
  seen: z.number(),
  /** 0 to 1. */
  comfort: z.number(),
  trust: z.number(),
  /** How often each kind of interaction happened; a reader shows one that it does not know. */
  counts: z.record(z.string(), z.number().int()),
})
export type PartnerView = z.output<typeof partnerSchema>
export const partnerListSchema = z.array(partnerSchema)

/** The oldest first. */
export const partnerHistorySchema = partnerSchema.extend({
  history: z.array(z.object({ at: z.number(), interaction: z.string(), count: z.number().int() })),
})
export type PartnerHistoryView = z.output<typeof partnerHistorySchema>

export const placeSchema = z.strictObject({
  place: z
    .enum(['Africa', 'Antarctica', 'Asia', 'Europe', 'North America', 'Oceania', 'South America'])
    .nullable(),
})
export type PlaceRequest = z.input<typeof placeSchema>

export const splitPersonalitySchema = z.strictObject({
  total: z.number().int().min(2).max(16),
  threshold: z.number().int().min(2).max(16),
})
export type SplitPersonalityRequest = z.input<typeof splitPersonalitySchema>
export const personalitySharesSchema = z.strictObject({
  shares: z.array(z.string().max(1024)).min(1).max(64),
})

/** What a node told the mesh of its personality. */
export const announcedPersonalitySchema = personalitySchema
  .pick({ id: true, hash: true, birth: true })
  .extend({
    node: z.string(),
    /** What it says that it remembers of this agent; null where it knows nothing, is away or does not say. */
    remembers: z.object({ since: z.number(), interactions: z.number().int() }).nullable(),
    /** What it lets this agent see, for which it works. */
    behavior: z.object({ interactions: z.number().int(), patience: z.number() }).nullable(),
  })
export type AnnouncedPersonalityView = z.output<typeof announcedPersonalitySchema>

/** `with-consent` takes the person's choice back. */
export const exchangeSchema = z.strictObject({ setting: z.enum(['on', 'off', 'with-consent']) })
export type ExchangeRequest = z.input<typeof exchangeSchema>

/** This agent's personality and its partners. */
export const personalityRoutes = {
  personality: get('/v1/personality', {
    summary: 'Who this agent is, and who keeps fragments of it',
    response: personalitySchema,
  }),
  /** @throws AskeeError `personality/unknown` */
  personalityOf: get('/v1/personality/:node', {
    summary: 'The personality that another node announced',
    response: announcedPersonalitySchema,
  }),
  exchangeFragments: post('/v1/personality/fragments', {
    summary: 'Sets whether this machine keeps fragments for others, and others keep its fragments',
    body: exchangeSchema,
    response: personalitySchema,
  }),
  placePersonality: post('/v1/personality/place', {
    summary: 'Sets or clears the continent of this node',
    body: placeSchema,
    response: personalitySchema,
  }),
  splitPersonality: post('/v1/personality/shares', {
    summary: 'Splits the seed into shares; anybody with enough shares can take over this personality',
    body: splitPersonalitySchema,
    response: personalitySharesSchema,
    client:
      (send) =>
      async (request: SplitPersonalityRequest): Promise<readonly string[]> =>
        (await send({ body: request })).shares,
  }),
  /** @throws AskeeError `keys/share*`, `personality/in-use`, `personality/alive` */
  restorePersonality: post('/v1/personality/restore', {
    summary: 'Restores a personality from its shares, on a node that has no partners yet',
    body: personalitySharesSchema,
    response: personalitySchema,
    client: (send) => (shares: readonly string[]) => send({ body: { shares: [...shares] } }),
  }),
  partners: get('/v1/partners', {
    summary: 'The partners of this agent, most recently seen first',
    response: partnerListSchema,
  }),
  /** @throws AskeeError `personality/unknown-partner`, `personality/ambiguous-partner` */
  partner: get('/v1/partners/:node', {
    summary: 'One partner and its history',
    response: partnerHistorySchema,
  }),
}
