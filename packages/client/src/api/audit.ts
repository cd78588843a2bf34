import { z } from 'zod'
import { get, post } from '../route.ts'
import { hex, position } from './common.ts'

const scalar = z.union([z.string(), z.number(), z.boolean(), z.null()])
/** An entry's index as text in a query string. */
const positionText = z
  .string()
  .regex(/^\d{1,15}$/, 'expected a number')
  .transform(Number)

/** The maximum number of entries in one page. */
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
   * Unless the state is `readable`, subject and content are null. `purged` only means that the content is missing: the
   * list of removals shows whether a rule removed it, and verification reports content that is missing without one.
   */
  state: z.enum(['readable', 'erased', 'purged', 'damaged']),
  subject: z.string().nullable(),
  content: z.record(z.string(), scalar).nullable(),
})
export type AuditEntryView = z.output<typeof auditEntrySchema>

export const auditEntriesSchema = z.object({
  /** The number of entries in the log. */
  size: position,
  /** The newest matching entries, oldest first. */
  entries: z.array(auditEntrySchema),
  /** The value of `before` for the previous page, or null if there are no older entries. */
  before: position.nullable(),
})
export type AuditEntriesView = z.output<typeof auditEntriesSchema>

/** A reason to distrust this node's stored state. It stays open until the owner accepts the state. */
const alarm = z.object({
  code: z.string(),
  text: z.string(),
  /** The witness that supplied the evidence, or null if it comes from this node's own checkpoints. */
  witness: z.string().nullable(),
  at: z.number(),
})
/** Another node's log that has two conflicting histories. The proof is stored. */
const contradicted = z.object({
  node: z.string(),
  log: z.string(),
  kind: z.enum(['fork', 'false-growth']),
  text: z.string(),
  /** SHA-256 of the proof. */
  digest: hex,
  /** The node that reported the conflict, or this node's ID if it was found here. */
  source: z.string(),
  at: z.number(),
})
/** The newest checkpoint that another node cosigned, or null if the log has no witness yet. */
const cosigned = z.object({ size: position, at: z.number(), by: z.array(z.string()) }).nullable()

/** A summary of the audit log's health, for `status`. */
export const auditHealthSchema = z.object({
  /** `held`: an alarm is open, so no new consent or task is accepted. `unwitnessed`: no other node has seen the log yet. */
  state: z.enum(['good', 'unwitnessed', 'held']),
  entries: position,
  /** When and why the current log was started. */
  began: z.object({ log: z.string(), at: z.number(), reason: z.string() }),
  cosigned,
  alarms: z.array(alarm),
  contradicted: z.array(contradicted),
  /** The number of nodes whose logs this node witnesses. */
  watched: position,
})
export type AuditHealthView = z.output<typeof auditHealthSchema>

export const auditAcceptSchema = z.strictObject({
  /** A one-line explanation, which peers can read. */
  reason: z.string().min(1).max(200),
})
export type AuditAcceptRequest = z.input<typeof auditAcceptSchema>

export const auditAcceptedSchema = z.object({
  audit: auditHealthSchema,
  /** The consents that were live in the accepted state. They are suspended because they may have been revoked since. */
  suspended: z.array(z.string()),
})
export type AuditAcceptedView = z.output<typeof auditAcceptedSchema>

/** `key` is an earlier audit key of this node that the user recorded elsewhere. */
export const auditVerifySchema = z.strictObject({
  key: z
    .string()
    .regex(/^[0-9a-f]{32}$/, 'expected an audit key as `askee audit verify` names it: 32 hexadecimal digits')
    .optional(),
})
export type AuditVerifyRequest = z.input<typeof auditVerifySchema>

export const auditVerificationSchema = z.object({
  /** `unwitnessed` is not a pass: no fault was found, but no witness or recorded key confirms the log. */
  verdict: z.enum(['whole', 'unwitnessed', 'changed']),
  entries: position,
  checkpoints: position,
  /** The number of seals by earlier audit keys that match the log. Agents of version 0.1.0 omit it. */
  seals: position.default(0),
  /**
   * What the recorded key proves, or null if none was given: it and its successors sealed the first `size` entries,
   * last at `at`. `next` is the key that had to seal next. If it differs from `key`, later entries are unproven.
   */
  sealed: z.object({ size: position, at: z.number().nullable(), next: z.string() }).nullable().default(null),
  /** The current audit key. Record it elsewhere to verify the log against it later. */
  key: z.string().nullable().default(null),
  /** `lost` counts contents that are changed, damaged, or missing without a logged removal. */
  contents: z.object({ readable: position, erased: position, purged: position, lost: position }),
  /** The first 100 findings. */
  findings: z.array(z.object({ code: z.string(), from: z.number(), to: z.number(), text: z.string() })),
  /** The total number of findings. */
  found: position,
  /** The newest checkpoint, or null if there is none yet. */
  latest: z.object({ size: position, cosignedBy: z.array(z.string()) }).nullable(),
  /** How many connected nodes were asked for their checkpoints of this log, and how many responded. */
  asked: position,
  answered: position,
  /** The nodes that returned checkpoints of this log. */
  witnesses: z.array(z.string()),
  cosigned,
  alarms: z.array(alarm),
  contradicted: z.array(contradicted),
})
export type AuditVerificationView = z.output<typeof auditVerificationSchema>

export const auditProofSchema = z.object({
  index: position,
  size: position,
  /** The encoded entry. The proof is about its leaf hash (RFC 6962). */
  entry: hex,
  hashes: z.array(hex),
  /** The signed checkpoint of `size` entries, with its cosignatures. */
  note: z.string(),
})
export type AuditProofView = z.output<typeof auditProofSchema>

export const auditExportSchema = z.strictObject({
  /** The reason for the export, which is recorded in the file and in the log. */
  reason: z.string().min(1).max(500),
  from: position.optional(),
  /** The end of the range, exclusive. */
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
