import { z } from 'zod'
import { get, post } from '../route.ts'
import { hex, position } from './common.ts'

const scalar = z.union([z.string(), z.number(), z.boolean(), z.null()])
/** As it stands in an address. */
const positionText = z
  .string()
  .regex(/^\d{1,15}$/, 'expected a number')
  .transform(Number)

/** Entries in one page at most. */
export const MAX_AUDIT_PAGE = 1_000

export const auditPageSchema = z.strictObject({
  about: z.string().min(1).max(255).optional(),
  limit: positionText.pipe(z.number().min(1).max(MAX_AUDIT_PAGE)).default(100),
  /** Only entries before this one. */
  before: positionText.optional(),
})

/** Selects the newest `limit` entries (default 100, at most 1,000) before `before`, about one subject or all. */
export interface AuditPage {
  readonly about?: string
  readonly limit?: number
  readonly before?: number
}

export const auditEntrySchema = z.object({
  index: position,
  at: z.number(),
  action: z.string(),
  outcome: z.enum(['done', 'refused', 'failed']),
  /**
   * Whether its content can be read; else subject and content are null. That one is not here any more (`purged`) is not proof that
   * a rule took it: the list of removals says that, and verification finds what is not in it.
   */
  state: z.enum(['readable', 'erased', 'purged', 'damaged']),
  subject: z.string().nullable(),
  content: z.record(z.string(), scalar).nullable(),
})
export type AuditEntryView = z.output<typeof auditEntrySchema>

export const auditEntriesSchema = z.object({
  /** Entries in the log. */
  size: position,
  /** The newest that were asked for, oldest first. */
  entries: z.array(auditEntrySchema),
  /** Ask for those before this one; null when there are none. */
  before: position.nullable(),
})
export type AuditEntriesView = z.output<typeof auditEntriesSchema>

/** Why the state of this node cannot be trusted as it is; open until the owner accepts it. */
const alarm = z.object({
  code: z.string(),
  text: z.string(),
  /** Who showed it; null when it stands in the own checkpoints. */
  witness: z.string().nullable(),
  at: z.number(),
})
/** A log of another node that has two histories; the proof is kept. */
const contradicted = z.object({
  node: z.string(),
  log: z.string(),
  kind: z.enum(['fork', 'false-growth']),
  text: z.string(),
  /** SHA-256 of the proof. */
  digest: hex,
  /** Who told it; the own id for what was found here. */
  source: z.string(),
  at: z.number(),
})
/** The newest checkpoint that another node cosigned; null when nobody has seen this log. */
const cosigned = z.object({ size: position, at: z.number(), by: z.array(z.string()) }).nullable()

/** In short, for `status`. */
export const auditStandingSchema = z.object({
  /** `held`: an alarm is open, nothing new is granted or taken on. `unwitnessed`: nobody else has seen this log yet. */
  state: z.enum(['good', 'unwitnessed', 'held']),
  entries: position,
  /** Since when this log is written, and why it began. */
  began: z.object({ log: z.string(), at: z.number(), reason: z.string() }),
  cosigned,
  alarms: z.array(alarm),
  contradicted: z.array(contradicted),
  /** Nodes whose logs are watched here. */
  watched: position,
})
export type AuditStandingView = z.output<typeof auditStandingSchema>

export const auditAcceptSchema = z.strictObject({
  /** Why: one line, which peers read. */
  reason: z.string().min(1).max(200),
})
export type AuditAcceptRequest = z.input<typeof auditAcceptSchema>

export const auditAcceptedSchema = z.object({
  audit: auditStandingSchema,
  /** Consents that were live in what was accepted: one of them may have been revoked since. */
  suspended: z.array(z.string()),
})
export type AuditAcceptedView = z.output<typeof auditAcceptedSchema>

/** `key`: an audit key of this node that somebody noted elsewhere. */
export const auditVerifySchema = z.strictObject({
  key: z
    .string()
    .regex(/^[0-9a-f]{32}$/, 'expected an audit key as `askee audit verify` names it: 32 hexadecimal digits')
    .optional(),
})
export type AuditVerifyRequest = z.input<typeof auditVerifySchema>

export const auditVerificationSchema = z.object({
  /** `unwitnessed` is no OK: nothing was found, and nobody but this machine says so, or a noted key does not. */
  verdict: z.enum(['whole', 'unwitnessed', 'changed']),
  entries: position,
  checkpoints: position,
  /** Seals of earlier audit keys that fit the log. Agents of version 0.1.0 say nothing of them. */
  seals: position.default(0),
  /**
   * The first `size` entries are as the noted key, and those that follow from it, sealed them last at `at`; null without one. Where
   * `next`, which had to seal then, is not `key`, nothing is proven of what came after.
   */
  sealed: z.object({ size: position, at: z.number().nullable(), next: z.string() }).nullable().default(null),
  /** The audit key of today: whoever notes it elsewhere can have the log checked against it later. */
  key: z.string().nullable().default(null),
  /** `lost`: changed, damaged, or gone although no act of the log says so. */
  contents: z.object({ readable: position, erased: position, purged: position, lost: position }),
  /** The first hundred. */
  findings: z.array(z.object({ code: z.string(), from: z.number(), to: z.number(), text: z.string() })),
  /** How many there are. */
  found: position,
  /** The newest checkpoint; null before the first. */
  latest: z.object({ size: position, cosignedBy: z.array(z.string()) }).nullable(),
  /** Connected nodes that were asked what they keep of this log, and of these how many answered. */
  asked: position,
  answered: position,
  /** Those that keep something of it, and showed it. */
  witnesses: z.array(z.string()),
  cosigned,
  alarms: z.array(alarm),
  contradicted: z.array(contradicted),
})
export type AuditVerificationView = z.output<typeof auditVerificationSchema>

export const auditProofSchema = z.object({
  index: position,
  size: position,
  /** The entry's bytes: their leaf hash (RFC 6962) is what is proven. */
  entry: hex,
  hashes: z.array(hex),
  /** The signed checkpoint of `size` entries, with its cosignatures. */
  note: z.string(),
})
export type AuditProofView = z.output<typeof auditProofSchema>

export const auditExportSchema = z.strictObject({
  /** Why: it stands in the file and in the log. */
  reason: z.string().min(1).max(500),
  from: position.optional(),
  /** One after the last entry. */
  to: position.optional(),
  content: z.enum(['included', 'withheld']).default('included'),
})
export type AuditExportRequest = z.input<typeof auditExportSchema>

/** The audit log and its proofs. */
export const auditRoutes = {
  auditLog: get('/v1/audit/entries', {
    summary: 'Entries of the audit log',
    query: auditPageSchema,
    response: auditEntriesSchema,
    client:
      (send) =>
      (page: AuditPage = {}) =>
        send({ query: page }),
  }),
  /** @throws AskeeError `audit/range` */
  proveAudit: get('/v1/audit/entries/:index/proof', {
    summary: 'The inclusion proof of an entry',
    response: auditProofSchema,
    client: (send) => (index: number) => send({ params: { index: String(index) } }),
  }),
  verifyAudit: post('/v1/audit/verify', {
    summary: 'Checks the log, also with its witnesses',
    body: auditVerifySchema,
    isBodyOptional: true,
    response: auditVerificationSchema,
    client:
      (send) =>
      (request: AuditVerifyRequest = {}) =>
        send({ body: request }),
  }),
  /** Starts a new log. @throws AskeeError `audit/nothing-to-accept` */
  acceptAudit: post('/v1/audit/beginnings', {
    summary: 'Accepts the current state despite open alarms',
    body: auditAcceptSchema,
    response: auditAcceptedSchema,
  }),
  /** Returns a file for `verifyExport` of @askee/audit. @throws AskeeError `audit/export-range`, `audit/export-too-large` */
  exportAudit: post('/v1/audit/exports', {
    summary: 'Exports the log as a self-contained, verifiable file',
    body: auditExportSchema,
    response: 'bytes',
    client: (send) => async (request: AuditExportRequest) => (await send({ body: request })).bytes(),
  }),
}
