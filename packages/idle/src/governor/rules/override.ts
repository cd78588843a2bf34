import type { OverrideOptions } from '../state.ts'
import { findReasonRule } from './rules.ts'

/** Whether a rule's reason still applies during an override. None lifts "only when plugged in", which the status shows as on. */
export function appliesDuringOverride(
  { code, threshold }: { readonly code: string; readonly threshold: number | string | null },
  { keepTrafficRules = false }: OverrideOptions,
): boolean {
  if (code === 'rules/battery-low') return threshold === 100
  return keepTrafficRules && findReasonRule(code)?.limitsTraffic === true
}
