import { z } from 'zod'
import { get, post } from '../route.ts'

const trait = z.number().min(0).max(1)
const shareCount = z.number().int().min(2).max(16)

/** Why a fragment has fewer holders than it should. */
const shortageSchema = z.object({
  /**
   * - `off`: the user has turned fragments off.
   * - `no-consent`: fragments are exchanged only with a consent.
   * - `no-code`: no recovery code or shares were made.
   * - `nothing-to-store`: the agent has no partners yet, or no recent activity.
   * - `other-computer`: a computer with a later consent publishes for this personality.
   * - `no-peers`: no other computer is connected.
   * - `searching`: the search for holders goes on.
   * - `few-computers`: all computers that were found hold a copy.
   * - `declined`: the other computers that were found declined, or did not answer.
   */
  reason: z.enum([
    'off',
    'no-consent',
    'no-code',
    'nothing-to-store',
    'other-computer',
    'no-peers',
    'searching',
    'few-computers',
    'declined',
  ]),
  /** How many possible holders were found, including the actual ones. */
  found: z.number().int(),
})
export type FragmentShortage = z.output<typeof shortageSchema>

const heldSchema = z.object({ count: z.number().int(), bytes: z.number().int(), maxBytes: z.number().int() })

export const lastingFragmentSchema = z.object({
  /** Whether the user has asked for a recovery code or shares. Until then no lasting fragment leaves this machine. */
  enabled: z.boolean(),
  holders: z.array(z.string()),
  wanted: z.number().int(),
  /** When holders last accepted the fragment. */
  at: z.number().nullable(),
  /** Whether that version has the present projects and rules. */
  upToDate: z.boolean(),
  shortage: shortageSchema.nullable(),
  /** The names of this volunteer's projects, by node. */
  names: z.record(z.string(), z.string()),
  /** The machine to or through which every address in the recovery code leads, if there is only one. */
  dependsOn: z.object({ node: z.string(), host: z.string() }).nullable(),
  /** The projects and holders that have not yet confirmed that a replaced code is void. */
  oldCode: z
    .object({
      projects: z.array(z.string()),
      holders: z.array(z.string()),
      /** The projects in which it stays valid, because the standing there has been on several computers. */
      validIn: z.array(z.string()),
    })
    .nullable(),
  /** The lasting fragments that this machine stores for peers, on disk. */
  others: heldSchema,
})
export type LastingFragmentView = z.output<typeof lastingFragmentSchema>

export const personalitySchema = z.object({
  /** The ID of the personality's signing key. It does not change when the personality moves to another node. */
  id: z.string(),
  /** The SHA-256 digest of the personality's traits and quirks, as announced to peers. */
  hash: z.string(),
  /** The personality's creation time in ms since 1970. Null after a restore, until a peer reports that time. */
  birth: z.number().nullable(),
  /** The node's continent, if the user set one. */
  place: z.string().nullable(),
  traits: z.object({
    precision: trait,
    paranoia: trait,
    patience: trait,
    formality: trait,
    creativity: trait,
  }),
  /** The personality's habits by name. Clients display unknown habits unchanged. */
  quirks: z.record(z.string(), z.string()),
  /** What former partners reported after this agent lost its state, or null if nothing was lost. */
  recovery: z
    .object({
      since: z.number(),
      /**
       * The result of the recovery.
       * - `new`: partners remember fewer than ten interactions with this personality.
       * - `restored`: partners can prove nearly all of the interactions that they remember.
       * - `hybrid`: partners can prove too few interactions for `restored`, and the unproven ones are ignored.
       */
      outcome: z.enum(['new', 'restored', 'hybrid']),
      observations: z.number().int(),
      confidence: z.number(),
    })
    .nullable(),
  fragments: z.object({
    /** When this agent exchanges fragments with peers: always, never, or (the default) while a consent is live. */
    setting: z.enum(['on', 'off', 'with-consent']),
    /** Whether fragments are currently exchanged with peers. */
    active: z.boolean(),
    /** This agent's fragments that peers store. */
    own: z.array(
      z.object({
        kind: z.string(),
        /** The fragment's DHT key in hexadecimal. */
        key: z.string(),
        holders: z.array(z.string()),
        wanted: z.number().int(),
        /** When the fragment was last distributed, or null while no peer stores it. */
        at: z.number().nullable(),
        shortage: shortageSchema.nullable().optional(),
      }),
    ),
    /** The fragment that the recovery code finds. */
    lasting: lastingFragmentSchema,
    /** The fragments that this machine stores for peers, in memory. */
    others: heldSchema,
  }),
})
export type PersonalityView = z.output<typeof personalitySchema>

const partnerSchema = z.object({
  node: z.string(),
  /** The ID of the partner's personality, or null if it announced none. */
  personality: z.string().nullable(),
  since: z.number(),
  seen: z.number(),
  /** This agent's familiarity with the partner, from 0 to 1. */
  comfort: z.number(),
  trust: z.number(),
  /** The number of interactions of each kind. Clients display unknown kinds unchanged. */
  counts: z.record(z.string(), z.number().int()),
})
export type PartnerView = z.output<typeof partnerSchema>
export const partnerListSchema = z.array(partnerSchema)

/** A partner with its interaction history, oldest first. */
export const partnerHistorySchema = partnerSchema.extend({
  history: z.array(z.object({ at: z.number(), interaction: z.string(), count: z.number().int() })),
})
export type PartnerHistoryView = z.output<typeof partnerHistorySchema>

export const continentSettingSchema = z.strictObject({
  place: z
    .enum(['Africa', 'Antarctica', 'Asia', 'Europe', 'North America', 'Oceania', 'South America'])
    .nullable(),
})
export type ContinentSettingRequest = z.input<typeof continentSettingSchema>

export const personalitySplitRequestSchema = z.strictObject({ total: shareCount, threshold: shareCount })
export type PersonalitySplitRequest = z.input<typeof personalitySplitRequestSchema>
export const personalitySharesSchema = z.strictObject({
  shares: z.array(z.string().max(16_384)).min(1).max(64),
})

/** The personality that another node announced. */
export const announcedPersonalitySchema = personalitySchema
  .pick({ id: true, hash: true, birth: true })
  .extend({
    node: z.string(),
    /** What the other node remembers of this agent. Null if it remembers nothing, is unreachable or declines to tell. */
    remembers: z.object({ since: z.number(), interactions: z.number().int() }).nullable(),
    /** The other node's count of recent interactions, and its `patience` trait. Null if it does not volunteer for this agent. */
    behavior: z.object({ interactions: z.number().int(), patience: z.number() }).nullable(),
  })
export type AnnouncedPersonalityView = z.output<typeof announcedPersonalitySchema>

/** A request to switch the exchange of fragments on or off. `with-consent` restores the default. */
export const fragmentExchangeSchema = z.strictObject({ setting: z.enum(['on', 'off', 'with-consent']) })
export type FragmentExchangeSettingRequest = z.input<typeof fragmentExchangeSchema>

/** Routes for this agent's personality and its partners. */
export const personalityRoutes = {
  personality: get('/v1/personality', {
    summary: 'Who this agent is, and who keeps fragments of it',
    response: personalitySchema,
  }),
  /** @throws AskeeError `personality/unknown` */
  personalityOf: get('/v1/personality/:node', {
    summary: 'The personality that another computer announced',
    response: announcedPersonalitySchema,
  }),
  exchangeFragments: post('/v1/personality/fragments', {
    summary: 'Sets whether this computer keeps fragments for others, and others keep its fragments',
    body: fragmentExchangeSchema,
    response: personalitySchema,
  }),
  placePersonality: post('/v1/personality/place', {
    summary: 'Sets or clears the continent of this computer',
    body: continentSettingSchema,
    response: personalitySchema,
  }),
  splitPersonality: post('/v1/personality/shares', {
    summary: 'Splits the seed into shares; anybody with enough shares can take over this personality',
    body: personalitySplitRequestSchema,
    response: personalitySharesSchema,
    client:
      (send) =>
      async (request: PersonalitySplitRequest): Promise<readonly string[]> =>
        (await send({ body: request })).shares,
  }),
  /** @throws AskeeError `keys/share*`, `personality/in-use`, `personality/alive` */
  restorePersonality: post('/v1/personality/restore', {
    summary: 'Restores a personality from its shares, on the computer that has it or on one without partners',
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
