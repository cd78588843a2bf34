import { z } from 'zod'
import { get, post } from '../route.ts'
import {
  auditIndexSchema,
  hexStringSchema,
  outcomeSchema,
  reasonSchema,
  scalarRecordSchema,
} from './common.ts'

/** An entry's index as text in a query string. */
const positionText = z
  .string()
  .regex(/^\d{1,15}$/, 'expected a number')
  .transform(Number)

/** The maximum number of entries in one page. */
export const MAX_AUDIT_PAGE_ENTRIES = 1_000

export const auditPageQuerySchema = z.strictObject({
  about: z.string().min(1).max(255).optional(),
  limit: positionText.pipe(z.number().min(1).max(MAX_AUDIT_PAGE_ENTRIES)).default(100),
  /** Returns only entries with an index below this value. */
  before: positionText.optional(),
})

/**
 * Selects a page of the audit log: the newest entries with an index below `before`. `limit` is the page size (default 100, at
 * most 1,000). `about` selects only the entries about one subject.
 */
export interface AuditPageQuery {
  readonly about?: string
  readonly limit?: number
  readonly before?: number
}

export const auditEntrySchema = z.object({
  index: auditIndexSchema,
  at: z.number(),
  action: z.string(),
  outcome: outcomeSchema,
  /**
   * Whether the entry's subject and content can still be read. Both are null unless the state is `readable`. Any missing
   * content is shown as `purged`, even if nobody logged its removal. Verify the log to detect that case.
   */
  state: z.enum(['readable', 'erased', 'purged', 'damaged']),
  subject: z.string().nullable(),
  content: scalarRecordSchema.nullable(),
})
export type AuditEntryView = z.output<typeof auditEntrySchema>

export const auditEntriesSchema = z.object({
  /** The number of entries in the log. */
  size: auditIndexSchema,
  /** The newest matching entries, oldest first. */
  entries: z.array(auditEntrySchema),
  /** The `before` parameter that fetches the next older page, or null if there are no older entries. */
  before: auditIndexSchema.nullable(),
})
export type AuditEntriesView = z.output<typeof auditEntriesSchema>

/** An alarm: evidence that this node's data was rolled back or changed. The alarm stays open until the owner accepts the data. */
const alarm = z.object({
  code: z.string(),
  text: z.string(),
  /** The witness that supplied the evidence, or null if it comes from this node's own checkpoints. */
  witness: z.string().nullable(),
  at: z.number(),
})
/** Evidence that another node's audit log has two conflicting histories. This node stores the proof. */
const contradicted = z.object({
  node: z.string(),
  log: z.string(),
  kind: z.enum(['fork', 'false-growth']),
  text: z.string(),
  /** SHA-256 of the proof. */
  digest: hexStringSchema,
  /** The node that reported the conflict, or this node's ID if it was found here. */
  source: z.string(),
  at: z.number(),
})
/** The newest checkpoint that another node cosigned, or null if the log has no witness yet. */
const cosigned = z.object({ size: auditIndexSchema, at: z.number(), by: z.array(z.string()) }).nullable()

/** A summary of the audit log's health, for `status`. */
export const auditHealthSchema = z.object({
  /** The log's health. `held`: an alarm blocks new consents and tasks. `unwitnessed`: no witness has cosigned the log yet. */
  state: z.enum(['good', 'unwitnessed', 'held']),
  entries: auditIndexSchema,
  /** When and why the current log was started. */
  began: z.object({ log: z.string(), at: z.number(), reason: z.string() }),
  cosigned,
  alarms: z.array(alarm),
  contradicted: z.array(contradicted),
  /** The number of nodes whose logs this node witnesses. */
  watched: auditIndexSchema,
})
export type AuditHealthView = z.output<typeof auditHealthSchema>

export const auditAcceptRequestSchema = z.strictObject({
  /** A one-line reason for accepting the state despite its alarms. Peers can read it. */
  reason: reasonSchema,
})
export type AuditAcceptRequest = z.input<typeof auditAcceptRequestSchema>

export const auditAcceptResponseSchema = z.object({
  audit: auditHealthSchema,
  /** The consents that were live. They are now suspended, because a rollback may have lost their revocations. */
  suspended: z.array(z.string()),
})
export type AuditAcceptResponseView = z.output<typeof auditAcceptResponseSchema>

/** A request to verify the audit log, optionally against an earlier public signing key of the log that the user noted down. */
export const auditVerifyRequestSchema = z.strictObject({
  key: z
    .string()
    .regex(/^[0-9a-f]{32}$/, 'expected an audit key as `askee audit verify` names it: 32 hexadecimal digits')
    .optional(),
})
export type AuditVerifyRequest = z.input<typeof auditVerifyRequestSchema>

export const auditVerificationSchema = z.object({
  /** Only `whole` is a success. `unwitnessed`: neither a witness nor a key that the user noted down confirmed the log. */
  verdict: z.enum(['whole', 'unwitnessed', 'changed']),
  entries: auditIndexSchema,
  checkpoints: auditIndexSchema,
  /** The number of valid seals, which are the last signatures of the log's retired keys. */
  seals: auditIndexSchema,
  /**
   * The result of checking the log against a signing key that the user noted down earlier, or null if the request had no key.
   * - `size`: how many entries that key and its successors signed.
   * - `at`: the time of the last of these signatures.
   * - `next`: the key that should sign next. If the log's current key is a different one, the later entries are unproven.
   */
  sealed: z
    .object({ size: auditIndexSchema, at: z.number().nullable(), next: z.string() })
    .nullable()
    .default(null),
  /** The public key that currently signs the log. Note it down elsewhere, to verify the log against it later. */
  key: z.string().nullable().default(null),
  /** Entry counts by the state of their content. `lost`: changed, damaged, or missing without a logged removal. */
  contents: z.object({
    readable: auditIndexSchema,
    erased: auditIndexSchema,
    purged: auditIndexSchema,
    lost: auditIndexSchema,
  }),
  /** The first 100 problems that the verification found. */
  findings: z.array(z.object({ code: z.string(), from: z.number(), to: z.number(), text: z.string() })),
  /** The total number of findings. */
  found: auditIndexSchema,
  /** The newest checkpoint, or null if there is none yet. */
  latest: z.object({ size: auditIndexSchema, cosignedBy: z.array(z.string()) }).nullable(),
  /** How many connected nodes were asked for their stored checkpoints of this log. */
  asked: auditIndexSchema,
  answered: auditIndexSchema,
  /** The nodes that returned checkpoints of this log. */
  witnesses: z.array(z.string()),
  cosigned,
  alarms: z.array(alarm),
  contradicted: z.array(contradicted),
})
export type AuditVerificationView = z.output<typeof auditVerificationSchema>

export const auditProofSchema = z.object({
  index: auditIndexSchema,
  size: auditIndexSchema,
  /** The encoded entry, whose leaf hash (RFC 6962) the proof covers. */
  entry: hexStringSchema,
  hashes: z.array(hexStringSchema),
  /** The signed checkpoint of `size` entries, with its cosignatures. */
  note: z.string(),
})
export type AuditProofView = z.output<typeof auditProofSchema>

export const auditExportRequestSchema = z.strictObject({
  /** The reason for the export, which is recorded in the file and in the log. */
  reason: z.string().min(1).max(500),
  from: auditIndexSchema.optional(),
  /** The index at which the exported range ends, exclusive. */
  to: auditIndexSchema.optional(),
  content: z.enum(['included', 'withheld']).default('included'),
})
export type AuditExportRequest = z.input<typeof auditExportRequestSchema>

/** Routes to read, verify and export the audit log. */
export const auditRoutes = {
  auditLog: get('/v1/audit/entries', {
    summary: 'Entries of the audit log',
    query: auditPageQuerySchema,
    response: auditEntriesSchema,
    client:
      (send) =>
      (page: AuditPageQuery = {}) =>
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
    body: auditVerifyRequestSchema,
    isBodyOptional: true,
    response: auditVerificationSchema,
    client:
      (send) =>
      (request: AuditVerifyRequest = {}) =>
        send({ body: request }),
  }),
  /** Accepts the stored state and starts a new audit log. @throws AskeeError `audit/nothing-to-accept` */
  acceptAudit: post('/v1/audit/beginnings', {
    summary: 'Accepts the current state despite open alarms',
    body: auditAcceptRequestSchema,
    response: auditAcceptResponseSchema,
  }),
  /** Returns a file for `verifyExport` of @askee/audit. @throws AskeeError `audit/export-range`, `audit/export-too-large` */
  exportAudit: post('/v1/audit/exports', {
    summary: 'Exports the log as a self-contained, verifiable file',
    body: auditExportRequestSchema,
    response: 'bytes',
    client: (send) => async (request: AuditExportRequest) => (await send({ body: request })).bytes(),
  }),
}
