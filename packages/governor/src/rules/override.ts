import type { GovernorReason, OverrideOptions } from '../state.ts'

/** The rules whose violation can cost the user money. */
const TRAFFIC_RULES = ['rules/traffic-cap', 'rules/metered']

/** Whether a rule's reason still applies during an override. None lifts "only when plugged in", which the status shows as on. */
export function appliesDuringOverride(
  { code, threshold }: Pick<GovernorReason, 'code' | 'threshold'>,
  { keepTrafficRules = false }: OverrideOptions,
): boolean {
  return code === 'rules/battery-low' ? threshold === 100 : keepTrafficRules && TRAFFIC_RULES.includes(code)
}
