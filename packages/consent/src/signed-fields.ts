import { isNodeId } from '@askee/keys'
import { z } from 'zod'

export const nodeIdSchema = z
  .string()
  .max(64)
  .refine((text): boolean => isNodeId(text), 'expected the peer id of an Ed25519 key')
/** Seconds since 1970 (NumericDate in RFC 7519). */
export const unixSecondsSchema = z.number().int().min(0).max(1e11)
export const statusUriSchema = z.string().min(1).max(128)

export const MAX_EPOCH = 2 ** 31
/** Tolerated clock skew: a signed document is accepted this long before it becomes valid. */
export const MAX_CLOCK_SKEW_MS = 300_000
