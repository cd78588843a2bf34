/** The limits that a job's tasks have if its user sets none. The command line, the window and Python all get them here. */
import { INVITATION_LIMITS } from '@askee/consent/terms'
import { HOUR, MIB } from '@askee/core/units'
import type { ExecutionLimits } from '@askee/sandbox'
import type { CampaignOptions } from '../options.ts'
import {
  DEFAULT_LIMIT_OPTIONS,
  MAX_MEMORY_MB,
  MAX_OUTPUT_KB,
  type MemoryAndTimeLimits,
  toExecutionLimits,
} from './limits.ts'
import type { CampaignTerms } from './terms.ts'

/** The memory and time limits that a new invitation asks for by default. */
export const DEFAULT_INVITATION_LIMITS: MemoryAndTimeLimits = {
  memoryBytes: INVITATION_LIMITS.ramMbMax * MIB,
  timeMs: INVITATION_LIMITS.maxDurationHours * HOUR,
}

/** Completes the limits in `options` with those of the invitation, or of a default invitation if there is none. */
export async function resolveLimits(
  options: CampaignOptions,
  work?: CampaignTerms,
): Promise<ExecutionLimits> {
  // Adaptive campaigns rely on a single volunteer only for small outputs.
  const defaultKb = options.assurance === 'adaptive' ? DEFAULT_LIMIT_OPTIONS.outputKb : MAX_OUTPUT_KB
  return toExecutionLimits({ ...options, outputKb: options.outputKb ?? defaultKb }, await invitedLimits(work))
}

async function invitedLimits(work: CampaignTerms | undefined): Promise<MemoryAndTimeLimits> {
  if (work?.invited === undefined) return DEFAULT_INVITATION_LIMITS
  const { invited, kind } = work
  const memoryBytes = Math.min(invited.memoryBytes, MAX_MEMORY_MB * MIB)
  // Every kind allows the default time, and loading the package is slow.
  if (invited.timeMs <= DEFAULT_INVITATION_LIMITS.timeMs) return { memoryBytes, timeMs: invited.timeMs }
  const { MAX_DURATION_BY_KIND } = await import('@askee/compute-protocol/manifest')
  return { memoryBytes, timeMs: Math.min(invited.timeMs, MAX_DURATION_BY_KIND[kind]) }
}
