import type { WorkStateView } from '@askee/client'
import { MINUTE } from '@askee/core/units'
import { appliesDuringOverride } from '@askee/governor/rules'

/** The override of "See it work now". Its duration must match the button's note. */
export const DEMONSTRATION = { forMs: 10 * MINUTE, keepTrafficRules: true } as const

/** Whether "See it work now" would lift every rule that blocks work. */
export function canDemonstrate({ state, reasons }: Pick<WorkStateView, 'state' | 'reasons'>): boolean {
  const isHeldByRules = state === 'waiting' && reasons[0]?.source === 'rules'
  return isHeldByRules && !reasons.some((reason) => appliesDuringOverride(reason, DEMONSTRATION))
}
