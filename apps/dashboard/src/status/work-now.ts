import type { WorkStateView } from '@askee/client'
import { MINUTE } from '@askee/core/units'
import { appliesDuringOverride } from '@askee/governor/rules'

/** The override of "Work now", in the window and in the tray. Its duration must match the label. */
export const WORK_NOW = { forMs: 30 * MINUTE, keepTrafficRules: true } as const

/** Whether "Work now" would lift every rule that blocks work. */
export function canWorkNow({ state, reasons }: Pick<WorkStateView, 'state' | 'reasons'>): boolean {
  const isHeldByRules = state === 'waiting' && reasons[0]?.source === 'rules'
  return isHeldByRules && !reasons.some((reason) => appliesDuringOverride(reason, WORK_NOW))
}
