import { AskeeError } from '@askee/core'
import type { PlacingPolicy } from '../placement/assignment.ts'
import type { CoordinatorConfig } from '../state/state.ts'
import { createAdaptivePolicy } from './adaptive.ts'
import { createAuditedPolicy } from './audited.ts'
import { createCheckedPolicy } from './checked.ts'
import { createStrictPolicy } from './strict.ts'

const POLICIES: Readonly<Record<string, (config: CoordinatorConfig) => PlacingPolicy>> = {
  strict: createStrictPolicy,
  audited: createAuditedPolicy,
  adaptive: createAdaptivePolicy,
  checked: createCheckedPolicy,
}

const cache = new WeakMap<CoordinatorConfig, PlacingPolicy>()

/** The name of the campaign's verification policy. */
export function assuranceLevelOf({ assurance, check, audited, adaptive }: CoordinatorConfig): string {
  return assurance ?? (check && 'checked') ?? (audited && 'audited') ?? (adaptive && 'adaptive') ?? 'strict'
}

/** @throws AskeeError `compute/spec` if no policy has the configured name */
export function verificationPolicyOf(config: CoordinatorConfig): PlacingPolicy {
  const cached = cache.get(config)
  if (cached !== undefined) return cached
  const name = assuranceLevelOf(config)
  const policy = POLICIES[name]?.(config)
  if (policy === undefined)
    throw new AskeeError(
      'compute/spec',
      `assurance: expected one of ${Object.keys(POLICIES).join(', ')}, received ${name}`,
    )
  cache.set(config, policy)
  return policy
}
