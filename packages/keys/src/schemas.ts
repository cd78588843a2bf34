import type { NodeId } from '@askee/core'
import { z } from 'zod'

export const anyBytes: z.ZodType<Uint8Array> = z.instanceof(Uint8Array)
export const wholeNumber = z.number().int().min(0).max(Number.MAX_SAFE_INTEGER)
export const sequenceNumber = z.number().int().min(1).max(Number.MAX_SAFE_INTEGER)
/** A key ID or session ID: 128 bits in hexadecimal. */
export const hexId = z.string().regex(/^[0-9a-f]{32}$/)
export const nodeIdSchema = z
  .string()
  .max(64)
  .transform((id) => id as NodeId)

export function exactBytes(length: number, message?: string): z.ZodType<Uint8Array> {
  return anyBytes.refine((bytes) => bytes.byteLength === length, message)
}
