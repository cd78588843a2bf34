import {
  type CampaignId,
  type Digest,
  type Fuel,
  isDigest,
  isErrorCode,
  type LeaseId,
  type NodeId,
} from '@askee/core'
import { hexId } from '@askee/core/schemas'
import { isNodeId } from '@askee/keys'
import { isTrapCode, type TrapCode } from '@askee/wasm'
import { z } from 'zod'

export const digestField = z.custom<Digest>(isDigest, 'expected a SHA-256 in hexadecimal')
export const campaignIdField = z.custom<CampaignId>(isDigest, 'expected a job id')
export const leaseIdField = z.custom<LeaseId>(
  (value) => typeof value === 'string' && /^[0-9a-f]{32}$/.test(value),
  'expected a lease id: 32 hexadecimal digits',
)
export const consentIdField = hexId
export const trapCodeField = z.custom<TrapCode | null>(
  (value) => value === null || isTrapCode(value),
  'expected a trap code or null',
)
export const errorCodeField = z.string().refine(isErrorCode, 'expected a code')
export const nodeIdField = z.custom<NodeId>(isNodeId, "expected a computer's ID")

/** A fuel amount. dag-cbor decodes small integers as numbers and large ones as bigints; both become a bigint. */
export const fuelField = z
  .union([z.number().int().nonnegative(), z.bigint().nonnegative()])
  .transform((value) => BigInt(value) as Fuel)
  .refine((value) => value < 1n << 63n, 'expected at most 63 bits')

/** A byte string of exactly `length` bytes. */
export function fixedLengthBytesField(length: number) {
  return z.custom<Uint8Array>(
    (value) => value instanceof Uint8Array && value.byteLength === length,
    `expected ${length} bytes`,
  )
}

/** A byte string of at most `max` bytes. */
export function boundedBytesField(max: number) {
  return z.custom<Uint8Array>(
    (value) => value instanceof Uint8Array && value.byteLength <= max,
    `expected at most ${max} bytes`,
  )
}
