import type { Timestamp } from '@askee/core'
import type { Rules } from './rules/rules.ts'
import type { GovernorVerdict, ReportedReason, UserOverride } from './state.ts'
import { runAnywayExpiry } from './verdict.ts'

/** Returns the reason that stops work until the next calendar month, if this month's traffic has reached the cap. */
export function evaluateTrafficCap({ traffic }: Rules, monthBytes: number, now: Timestamp): ReportedReason[] {
  if (traffic === undefined || monthBytes < traffic * 1e9) return []
  const today = new Date(now)
  const until = new Date(today.getFullYear(), today.getMonth() + 1).getTime()
  const measured = Math.ceil(monthBytes / 1e6) / 1000
  return [{ code: 'rules/traffic-cap', until, measured, threshold: traffic, action: 'stop' }]
}

/**
 * How many more bytes large transfers may move: what is left of the monthly cap, or 0 while a rule lets only begun tasks finish.
 * The user's own Finish and a restart hold no transfers, because they wait for the results to be delivered.
 * @param monthBytes returns this month's traffic. It is called only if a cap applies
 */
export function computeTransferAllowance(
  { traffic }: Pick<Rules, 'traffic'>,
  monthBytes: () => number,
  { reasons }: Pick<GovernorVerdict, 'reasons'>,
  override: UserOverride | null,
  now: Timestamp,
): number {
  if (reasons.some(({ source, action }) => source === 'rules' && action === 'finish')) return 0
  const isLifted =
    override !== null &&
    override.type !== 'pause' &&
    !override.keepTrafficRules &&
    runAnywayExpiry(override, now) !== null
  return traffic === undefined || isLifted
    ? Number.POSITIVE_INFINITY
    : Math.max(0, Math.ceil(traffic * 1e9 - monthBytes()))
}
