import { z } from 'zod'
import { get, post } from '../route.ts'
import { auditIndexSchema, hexStringSchema, reasonSchema } from './common.ts'

const region = z.enum(['EU', 'US', 'other'])
const profile = z.string().regex(/^[a-z][a-z0-9-]{0,63}$/, 'expected a profile like gdpr')

export const complianceRequestSchema = z.strictObject({
  /** The compliance profiles (sets of legal retention rules) to check the log against. An empty list selects all. */
  profiles: z.array(profile).max(16).default([]),
  /** The region to assume for audit events that do not record one. */
  region: region.default('EU'),
})
export type ComplianceRequest = z.input<typeof complianceRequestSchema>

const finding = z.object({
  code: z.string(),
  rule: z.string(),
  count: auditIndexSchema,
  first: auditIndexSchema.nullable(),
  last: auditIndexSchema.nullable(),
  text: z.string(),
})

export const complianceReportSchema = z.object({
  profiles: z.array(
    z.object({
      id: z.string(),
      title: z.string(),
      findings: z.array(finding),
      /** The controls that were checked, and the main ones that a log cannot show. */
      checked: z.array(z.string()),
      unchecked: z.array(z.string()).optional(),
    }),
  ),
  /** The number of subjects under legal hold. */
  holds: auditIndexSchema,
})
export type ComplianceReportView = z.output<typeof complianceReportSchema>

export const purgeRequestSchema = z.strictObject({ profile, region: region.default('EU') })
export type PurgeRequest = z.input<typeof purgeRequestSchema>

/** The audit entry that records the operation. */
const receipt = z.object({ index: auditIndexSchema, leaf: hexStringSchema })

export const purgeResultSchema = z.array(
  z.object({
    rule: z.string(),
    count: auditIndexSchema,
    first: auditIndexSchema,
    last: auditIndexSchema,
    /** The indexes of the purged entries, such as `1-4,9`. */
    positions: z.string(),
    receipt,
  }),
)
export type PurgeResultView = z.output<typeof purgeResultSchema>

/** The logged removals of content, oldest first. */
export const contentRemovalsSchema = z.array(
  z.object({
    /** The index of the entry that records the removal. */
    index: auditIndexSchema,
    at: z.number(),
    kind: z.enum(['purged', 'erased']),
    /** Why the content was removed: the compliance profile and its rule, or the audit entry that requested the removal. */
    because: z.string(),
    count: auditIndexSchema,
    /** The indexes of the entries whose content was removed, such as `1-4,9`. */
    positions: z.string(),
    /** How many of the entries in `positions` still have readable content, because the removal was interrupted. */
    left: auditIndexSchema,
  }),
)
export type ContentRemovalsView = z.output<typeof contentRemovalsSchema>

/** A request for a legal hold or an erasure. */
export const auditSubjectRequestSchema = z.strictObject({
  subject: z.string().min(1).max(255),
  reason: reasonSchema,
})
export type AuditSubjectRequest = z.input<typeof auditSubjectRequestSchema>

/** A request to release one legal hold by its number. Other holds on the same subject remain. */
export const legalHoldReleaseSchema = auditSubjectRequestSchema.extend({ hold: z.int().min(1) })
export type LegalHoldReleaseRequest = z.input<typeof legalHoldReleaseSchema>

export const legalHoldSchema = z.object({
  /** The number that identifies the hold when it is released. */
  hold: z.int().min(1),
  receipt,
})
export type LegalHoldView = z.output<typeof legalHoldSchema>
export const auditReceiptSchema = z.object({ receipt })
export type AuditReceiptView = z.output<typeof auditReceiptSchema>
export const erasureResultSchema = z.object({ contents: auditIndexSchema, receipt })
export type ErasureResultView = z.output<typeof erasureResultSchema>

/** Routes for retention rules, legal holds and erasure in the audit log. */
export const complianceRoutes = {
  /** @throws AskeeError `audit/unknown-profile` */
  auditCompliance: post('/v1/audit/compliance', {
    summary: 'Checks the log against rules',
    body: complianceRequestSchema,
    response: complianceReportSchema,
  }),
  /** @throws AskeeError `audit/unknown-profile` */
  purgeAudit: post('/v1/audit/purge', {
    summary: 'Deletes contents that may no longer be retained',
    body: purgeRequestSchema,
    response: purgeResultSchema,
  }),
  auditRemovals: get('/v1/audit/removals', {
    summary: 'Removed contents, and the action that removed each',
    response: contentRemovalsSchema,
  }),
  holdAudit: post('/v1/audit/holds', {
    summary: 'Puts a legal hold on the contents about a subject',
    body: auditSubjectRequestSchema,
    response: legalHoldSchema,
  }),
  /** @throws AskeeError `audit/not-held` */
  releaseAudit: post('/v1/audit/releases', {
    summary: 'Releases one legal hold',
    body: legalHoldReleaseSchema,
    response: auditReceiptSchema,
  }),
  /** @throws AskeeError `audit/legal-hold` */
  eraseAudit: post('/v1/audit/erasures', {
    summary: 'Erases the contents about a subject',
    body: auditSubjectRequestSchema,
    response: erasureResultSchema,
  }),
}
