/** Schemas of the fields that many documents share. This is a separate entry point, so that the main one does not load zod. */
import { z } from 'zod'

export const anyBytes: z.ZodType<Uint8Array> = z.instanceof(Uint8Array)
/** 128 bits in lower-case hexadecimal, such as the id of a key, a session or a signed document. */
export const hexId = z.string().regex(/^[0-9a-f]{32}$/)
/** A SHA-256 hash in lower-case hexadecimal. */
export const hexDigest = z.string().regex(/^[0-9a-f]{64}$/)

export function exactBytes(length: number, message?: string): z.ZodType<Uint8Array> {
  return anyBytes.refine((bytes) => bytes.byteLength === length, message)
}

export function bytesUpTo(max: number, message?: string): z.ZodType<Uint8Array> {
  return anyBytes.refine((bytes) => bytes.byteLength <= max, message)
}
