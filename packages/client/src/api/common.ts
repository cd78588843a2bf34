import { z } from 'zod'

/** A SHA-256 digest in hexadecimal. */
export const hexDigestSchema = z.string().regex(/^[0-9a-f]{64}$/)
/** A 64-bit number as decimal text. */
export const decimalStringSchema = z.string().regex(/^\d{1,19}$/)
/** Bytes in hexadecimal. */
export const hexStringSchema = z.string().regex(/^([0-9a-f]{2})*$/)
/** An index into the audit log, or a number of entries. */
export const auditIndexSchema = z.int().min(0)

/** The body of every error response (RFC 9457). `code` is Askee's stable error code. */
export const problemDetailsSchema = z.object({
  type: z.literal('about:blank'),
  title: z.string(),
  status: z.number().int(),
  code: z.string(),
  detail: z.string(),
})
