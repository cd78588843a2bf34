/** The request with which a volunteer reports to a project how long its consent lasts. */
import { PROTOCOL_LIMITS } from '@askee/compute-protocol/names'
import type { ProtocolLimits, ProtocolName } from '@askee/core'
import { z } from 'zod'

export const CONSENT_PERIOD_PROTOCOL: ProtocolName = '/askee/project/consent-period/1'
export const CONSENT_PERIOD_LIMITS: ProtocolLimits = {
  // A report follows each application, so this must not be below their rate.
  ratePerSecond: PROTOCOL_LIMITS.applyForStanding.ratePerSecond,
  burst: 32,
  concurrency: 4,
  maxRequestBytes: 64,
  maxResponseBytes: 0,
}

const time = z.int().min(0).max(8.64e15)
export const consentPeriodSchema = z.object({ since: time, until: time })
