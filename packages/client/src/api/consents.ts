import {
  CONSENT_LIMIT_DEFINITIONS,
  type ConsentChoices,
  DATA_CATEGORIES,
  dataCategoriesSchema,
  MAX_PURPOSES,
  MAX_RENEWALS,
  mapLimits,
  mapMonitoringFlags,
  purposeSchema,
  TASK_KINDS,
  TRIAL_TERMS,
  taskKindsSchema,
} from '@askee/consent/terms'
import { z } from 'zod'
import { get, post } from '../route.ts'
import { hexDigestSchema, outcomeSchema, reasonSchema, scalarRecordSchema } from './common.ts'

const renewals = z.number().int().min(0).max(MAX_RENEWALS)
const lifetimeMs = z.number().int().min(1000)

/** The terms of a consent that a volunteer writes for a requester. The agent generates the consent text from these terms. */
export const consentTermsSchema = z.strictObject({
  requester: z.string().max(64),
  purpose: purposeSchema,
  kinds: taskKindsSchema.min(1),
  data: dataCategoriesSchema.default(['task', 'machine']),
  lifetimeMs,
  /** How many times the consent may be renewed. */
  maxRenewals: renewals.default(0),
  ...mapLimits((name) => CONSENT_LIMIT_DEFINITIONS[name].schema),
})
export type ConsentTermsRequest = z.input<typeof consentTermsSchema>
export type ParsedConsentTerms = z.output<typeof consentTermsSchema>

/** A request to grant a consent: its terms, and the SHA-256 digest of the consent text that the user was shown. */
export const consentGrantRequestSchema = consentTermsSchema.extend({ textDigest: hexDigestSchema })
export type ConsentGrantRequest = z.input<typeof consentGrantRequestSchema>

/** The terms that a requester asks of volunteers. The agent signs them with the node's key. */
export const manifestRequestSchema = consentTermsSchema.omit({ requester: true }).extend({
  name: z.string().min(1).max(100).optional(),
  domain: z.string().max(253).optional(),
  /** How long volunteers can accept the manifest. */
  validForMs: z.number().int().min(1000),
})
export type ManifestRequest = z.input<typeof manifestRequestSchema>

/** A volunteer's restrictions of the terms that a requester asked for. An omitted field stays as last chosen, or else as requested. */
export const volunteerChoicesSchema = z.strictObject({
  ...mapLimits((name) => CONSENT_LIMIT_DEFINITIONS[name].schema.optional()),
  kinds: taskKindsSchema.optional(),
  resourceMonitoring: z.boolean().optional(),
  purposes: z.array(z.string().max(500)).max(MAX_PURPOSES).optional(),
  data: dataCategoriesSchema.optional(),
  lifetimeMs: lifetimeMs.optional(),
  maxRenewals: renewals.optional(),
})
export type VolunteerChoices = z.output<typeof volunteerChoicesSchema>

/** The choices that turn an invitation into a trial. It continues with the duration and renewals of the review before. */
export const TRIAL_CHOICES = {
  lifetimeMs: TRIAL_TERMS.lifetime,
  maxRenewals: TRIAL_TERMS.maxRenewals,
} as const

/** Converts choices from the API's form to that of `@askee/consent`. Undefined fields are dropped, so that they count as unset. */
export function toConsentChoices({ lifetimeMs: lifetime, ...others }: VolunteerChoices): ConsentChoices {
  return Object.fromEntries(
    Object.entries({ ...others, lifetime }).filter(([, value]) => value !== undefined),
  )
}

export function toVolunteerChoices({ lifetime, ...others }: ConsentChoices): VolunteerChoices {
  return { ...others, ...(lifetime !== undefined && { lifetimeMs: lifetime }) } as VolunteerChoices
}

export const invitationSchema = z.strictObject({ manifest: z.string().max(6144) })
export const agreementSchema = z.strictObject({ textDigest: hexDigestSchema })
export const requestWithReasonSchema = z.strictObject({ reason: reasonSchema })
/** A request to verify a token, given directly or as the ID of one of this node's consents. */
export const tokenVerificationRequestSchema = z.union([
  z.strictObject({ token: z.string().max(8192) }),
  z.strictObject({ consent: z.string().max(64) }),
])
export type TokenVerificationRequest = z.output<typeof tokenVerificationRequestSchema>

export const termDifferenceSchema = z.object({
  field: z.string(),
  before: z.string(),
  after: z.string(),
  effect: z.enum(['wider', 'narrower']),
})

export const consentPreviewSchema = z.object({
  id: z.string(),
  text: z.string(),
  textDigest: hexDigestSchema,
  /** How these terms differ from those that the user last chose for the requester, or null if there are none. */
  differences: z.array(termDifferenceSchema).nullable(),
  /** The consents that end when these terms are agreed to. Only the review of an invitation has it. */
  replaces: z.array(z.string()).optional(),
  /** The consents of the requester that stay in force beside these terms. */
  remains: z.array(z.string()).optional(),
  /** The terms that are lower than the invitation asks, by this request or by an earlier choice. */
  lowered: z.object(volunteerChoicesSchema.shape).optional(),
  /** Whether the domain that the requester claims really lists the requester. Only a lookup within the last day counts. */
  domainConfirmed: z.boolean().default(false),
  /** This machine's CPUs, and how many of them these terms and the current rules allow together. */
  processors: z.object({ total: z.number().int(), away: z.number(), here: z.number() }),
  /** The hosts of the relays, and the STUN server, that the text names. */
  intermediaries: z.object({ relays: z.array(z.string()), stun: z.string().optional() }),
})
export type ConsentPreviewView = z.output<typeof consentPreviewSchema>

export const consentSchema = z.object({
  id: z.string(),
  phase: z.enum([
    'unknown',
    'invited',
    'reviewed',
    'granted',
    'renewed',
    'suspended',
    'revoked',
    'expired',
    'refused',
  ]),
  live: z.boolean(),
  requester: z.string(),
  /** Who signed the terms: the requester, or this machine's owner. */
  author: z.string(),
  name: z.string().nullable(),
  domain: z.string().nullable(),
  purpose: z.string(),
  kinds: z.array(z.enum(TASK_KINDS)),
  data: z.array(z.enum(DATA_CATEGORIES)),
  /** When the newest token expires or, before the grant, when the invitation expires. */
  expires: z.number(),
  renewalsLeft: z.number().int(),
  limits: z.object(mapLimits(() => z.number())),
  monitoring: z.object(mapMonitoringFlags(() => z.boolean())),
  /** The IDs of the consent's tokens, newest first. Receipts and assignments refer to them. */
  tokens: z.array(z.string()),
  /** SHA-256 of the text that was agreed to; null before the grant. */
  textDigest: hexDigestSchema.nullable(),
  changed: z.number(),
  /** Set for the temporary consent of the practice project. */
  isPractice: z.literal(true).optional(),
})
export type ConsentView = z.output<typeof consentSchema>

/** A trial, or a consent that expires soon or has expired recently, and that no later consent replaces. */
export const expiringConsentSchema = consentSchema.extend({
  isTrial: z.boolean(),
  /** How long `continueConsent` would let the project go on. Null if this node knows no way to continue. */
  continuesForMs: z.number().nullable(),
})
export type ExpiringConsentView = z.output<typeof expiringConsentSchema>

/** A consent with the current disk usage of its tasks. `storage` is null if no usage is tracked. */
export const consentWithUsageSchema = consentSchema.extend({
  storage: z.object({ usedBytes: z.number(), allowedBytes: z.number() }).nullable(),
  /** The signed manifest, while the invitation is unanswered. */
  manifest: z.string().nullable().default(null),
  /** What the user had allowed on a lost computer. */
  restored: consentSchema.pick({ limits: true, kinds: true }).optional(),
})
export type ConsentWithUsageView = z.output<typeof consentWithUsageSchema>

/** The reason with which a consent ends when the user agrees to one that replaces it. */
export function formatReplacementReason(successor: string): string {
  return `consent ${successor} replaced it`
}

export function isReplacementReason(reason: unknown): boolean {
  return typeof reason === 'string' && /^consent [0-9a-f]+ replaced it$/.test(reason)
}

export const consentHistoryEntrySchema = z.object({
  sequence: z.number().int(),
  at: z.number(),
  act: z.string(),
  consent: z.string(),
  outcome: outcomeSchema,
  content: scalarRecordSchema,
  /** The event's entry in the audit log. */
  receipt: z.object({ index: z.number().int(), leaf: z.string() }).nullable(),
})
export type ConsentHistoryEntryView = z.output<typeof consentHistoryEntrySchema>

/** A token's claims, and whether it is valid as far as this node knows. */
export const tokenVerdictSchema = z.object({
  valid: z.boolean(),
  /** The error code, or null if the token is valid. */
  code: z.string().nullable(),
  detail: z.string().nullable(),
  id: z.string().nullable(),
  grantor: z.string().nullable(),
  subject: z.string().nullable(),
  audience: z.string().nullable(),
  expires: z.number().nullable(),
})
export type TokenVerdictView = z.output<typeof tokenVerdictSchema>

/** The revoked consents, and how long it took to stop their tasks and erase their data. */
export const revocationResultSchema = z.object({
  consents: z.array(consentSchema),
  /** The number of tasks that were running or starting under the revoked consents. */
  stoppedTasks: z.number().int(),
  /** Milliseconds from the revocation until the last task process ended, or null if none was running. */
  killMs: z.number().nullable(),
  /** Milliseconds from the revocation until the last block was erased. */
  eraseMs: z.number(),
  erasedBlocks: z.number().int(),
  /** Blocks that were not erased because other consents or this node's campaigns need them. */
  sharedBlocks: z.number().int(),
})
export type RevocationResultView = z.output<typeof revocationResultSchema>

/** Routes for the consents of this machine's owner. A consent ID may be shortened to a unique prefix. */
export const consentRoutes = {
  consents: get('/v1/consents', {
    summary: 'Granted consents, or all consents including invitations',
    query: z.object({ which: z.enum(['given', 'all']).optional().catch(undefined) }),
    response: z.array(consentSchema),
    client:
      (send) =>
      (which: 'given' | 'all' = 'given') =>
        send({ query: { which } }),
  }),
  consent: get('/v1/consents/:id', {
    summary: 'One consent, and its disk usage',
    response: consentWithUsageSchema,
  }),
  /** Returns a consent's token. Anybody can verify the token, but only the key that it names as holder can present it. */
  consentToken: get('/v1/consents/:id/token', {
    summary: 'The newest token of a consent',
    response: z.object({ token: z.string() }),
    client: (send) => async (id: string) => (await send({ params: { id } })).token,
  }),
  consentHistory: get('/v1/consents/history', {
    summary: 'The consent history, oldest first',
    query: z.object({ consent: z.coerce.string().optional() }),
    response: z.array(consentHistoryEntrySchema),
    client: (send) => (id?: string) => send({ query: { consent: id } }),
  }),
  /** Returns the exact text to show to the user before `grant`. */
  consentText: post('/v1/consents/text', {
    summary: "The text of terms in the owner's own words",
    body: consentTermsSchema,
    response: consentPreviewSchema,
    client: (send) => async (terms: ConsentTermsRequest) => (await send({ body: terms })).text,
  }),
  /** @throws AskeeError `consent/text` if `textDigest` does not match the text of these terms, `consent/unreviewed` */
  grant: post('/v1/consents', {
    summary: 'Grants these terms, whose text was shown',
    body: consentGrantRequestSchema,
    response: consentSchema,
  }),
  signManifest: post('/v1/consents/manifests', {
    summary: 'Signs a manifest: the terms that this computer asks of volunteers',
    body: manifestRequestSchema,
    response: z.object({ manifest: z.string() }),
    client: (send) => async (request: ManifestRequest) => (await send({ body: request })).manifest,
  }),
  invite: post('/v1/consents/invitations', {
    summary: "Records a requester's manifest as an invitation",
    body: invitationSchema,
    response: consentSchema,
    client: (send) => (manifest: string) => send({ body: { manifest } }),
  }),
  review: post('/v1/consents/:id/review', {
    summary: 'The text to review. Terms that the request omits stay as the user last chose them',
    body: volunteerChoicesSchema,
    response: consentPreviewSchema,
  }),
  agree: post('/v1/consents/:id/grant', {
    summary: 'Grants the reviewed terms',
    body: agreementSchema,
    response: consentSchema,
    client: (send) => (id: string, textDigest: string) => send({ params: { id }, body: { textDigest } }),
  }),
  /** Review the invitation with `TRIAL_CHOICES` first. @throws AskeeError `consent/limits` if the terms last longer */
  startTrial: post('/v1/consents/:id/trial', {
    summary: 'Grants the reviewed terms of a trial, and works at once if no other consent is live',
    body: agreementSchema,
    response: consentSchema,
    client: (send) => (id: string, textDigest: string) => send({ params: { id }, body: { textDigest } }),
  }),
  expiringConsents: get('/v1/consents/expiring', {
    summary: 'Trials, and consents that expire soon or have expired recently',
    response: z.array(expiringConsentSchema),
  }),
  /**
   * Returns the live consent that continues this one. If the project now asks for other terms, nothing is granted, and the
   * result is an invitation to review.
   * @throws AskeeError `invitation/expired` or `invitation/unknown` if the project no longer invites
   */
  continueConsent: post('/v1/consents/:id/continue', {
    summary: "Renews an expiring consent, or grants the same terms again by the project's invitation",
    response: consentSchema,
  }),
  /** @throws AskeeError `invitation/expired` if this node knows no open invitation of the project */
  reopenInvitation: post('/v1/consents/:id/reopen', {
    summary: "Opens the invitation of a consent's project again, and grants nothing",
    response: consentSchema,
  }),
  dismissExpiry: post('/v1/consents/:id/dismiss', {
    summary: 'Lets a consent expire without further reminders',
  }),
  refuseConsent: post('/v1/consents/:id/refuse', {
    summary: 'Declines an invitation until the user opens it again',
    body: requestWithReasonSchema,
    response: consentSchema,
    client: (send) => (id: string, reason: string) => send({ params: { id }, body: { reason } }),
  }),
  renew: post('/v1/consents/:id/renew', {
    summary: 'Renews a consent with the same or narrower terms',
    body: volunteerChoicesSchema,
    response: consentSchema,
  }),
  suspend: post('/v1/consents/:id/suspend', {
    summary: 'Suspends a consent',
    body: requestWithReasonSchema,
    response: consentSchema,
    client: (send) => (id: string, reason: string) => send({ params: { id }, body: { reason } }),
  }),
  resume: post('/v1/consents/:id/resume', {
    summary: 'Resumes a suspended consent',
    response: consentSchema,
  }),
  revoke: post('/v1/consents/:id/revoke', {
    summary: 'Revokes a consent and the others of its project: stops their work and erases their data',
    /** Without `wholeProject`, a consent on the user's own terms spares later ones of that kind. */
    body: requestWithReasonSchema.extend({ wholeProject: z.literal(true).optional() }),
    response: revocationResultSchema,
    client: (send) => (id: string, reason: string, wholeProject?: true) =>
      send({ params: { id }, body: { reason, wholeProject } }),
  }),
  revokeAll: post('/v1/consents/revoke-all', {
    summary: 'Revokes all consents',
    body: requestWithReasonSchema,
    response: revocationResultSchema,
    client: (send) => (reason: string) => send({ body: { reason } }),
  }),
  verifyConsent: post('/v1/consents/verify', {
    summary: 'Verifies a consent token',
    body: tokenVerificationRequestSchema,
    response: tokenVerdictSchema,
  }),
}
