/** The request with which a volunteer reports to a project that it suspects an impostor with the project's key. */
import type { ProtocolLimits, ProtocolName } from '@askee/core'
import { z } from 'zod'

export const SUSPICION_PROTOCOL: ProtocolName = '/askee/project/suspicion/1'
export const SUSPICION_LIMITS: ProtocolLimits = {
  ratePerSecond: 0.05,
  burst: 12,
  concurrency: 2,
  maxRequestBytes: 64,
  maxResponseBytes: 0,
}

/** `since` is the time of the suspension by the volunteer's clock, and identifies the suspicion. Null withdraws it. */
export const suspicionSchema = z.object({ since: z.int().min(0).max(8.64e15).nullable() })
