import { z } from 'zod'

/** A SHA-256 digest in hexadecimal. */
export const hexDigestSchema = z.string().regex(/^[0-9a-f]{64}$/)
/** A 64-bit number as decimal text. */
export const decimalStringSchema = z.string().regex(/^\d{1,19}$/)
/** Bytes in hexadecimal. */
export const hexStringSchema = z.string().regex(/^([0-9a-f]{2})*$/)
/** An index into the audit log, or a number of entries. */
export const auditIndexSchema = z.int().min(0)
/** A one-line reason that a user gives for an action. */
export const reasonSchema = z.string().min(1).max(200)
/** The outcome of the action that an audit event records. */
export const outcomeSchema = z.enum(['done', 'refused', 'failed'])
export const scalarRecordSchema = z.record(
  z.string(),
  z.union([z.string(), z.number(), z.boolean(), z.null()]),
)

/** The body of every error response (RFC 9457). `code` is Askee's stable error code. */
export const problemDetailsSchema = z.object({
  type: z.literal('about:blank'),
  title: z.string(),
  status: z.number().int(),
  code: z.string(),
  detail: z.string(),
  /** Narrows the code down. `invitation/unreachable` has `own-network` if the invitation's address is private. */
  reason: z.string().optional(),
})

/** A query parameter that is a decimal integer within bounds. */
export function queryInteger(min: number, max: number) {
  return z
    .string()
    .regex(/^\d{1,16}$/)
    .transform(Number)
    .pipe(z.number().min(min).max(max))
}
