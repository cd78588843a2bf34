import type { ForecastView, WorkStateView } from '@askee/client'
import { MINUTE } from '@askee/core/units'
import { appliesDuringOverride } from '@askee/idle/governor/rules'

/** The override of "Work now", in the window and in the tray. Its duration must match the label. */
export const WORK_NOW = { forMs: 30 * MINUTE, keepTrafficRules: true } as const

/** Whether "Work now" would lift every rule that blocks work. */
export function canWorkNow({ state, reasons }: Pick<WorkStateView, 'state' | 'reasons'>): boolean {
  const isHeldByRules = state === 'waiting' && reasons[0]?.source === 'rules'
  return isHeldByRules && !reasons.some((reason) => appliesDuringOverride(reason, WORK_NOW))
}

/** When "Work now" or a trial stops overriding the rules; undefined if neither is in force. */
export function findOverrideEnd({ reasons }: Pick<WorkStateView, 'reasons'>): number | undefined {
  return reasons.find(({ code }) => code === 'person/run-anyway')?.until ?? undefined
}

/** The forecast knows only the rules. This allows work until the override ends, unless a rule that it keeps blocks work. */
export function applyOverride(
  stretches: ForecastView['stretches'],
  work: Pick<WorkStateView, 'reasons'>,
): ForecastView['stretches'] {
  const [until, from] = [findOverrideEnd(work), stretches[0]?.from]
  const isBlocked = work.reasons.some(({ source, action }) => source === 'rules' && action !== 'work')
  if (until === undefined || from === undefined || isBlocked) return stretches
  const rest = stretches.filter(({ to }) => to > until)
  return [
    { from, to: until, reasons: [] },
    ...rest.map((one) => ({ ...one, from: Math.max(one.from, until) })),
  ]
}
