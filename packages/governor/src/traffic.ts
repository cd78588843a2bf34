import type { Timestamp } from '@askee/core'
import type { Rules } from './rules/rules.ts'
import type { ReportedReason } from './state.ts'

/** Returns the reason that stops work until the next calendar month, if this month's traffic has reached the cap. */
export function evaluateTrafficCap({ traffic }: Rules, monthBytes: number, now: Timestamp): ReportedReason[] {
  if (traffic === undefined || monthBytes < traffic * 1e9) return []
  const today = new Date(now)
  const until = new Date(today.getFullYear(), today.getMonth() + 1).getTime()
  const measured = Math.ceil(monthBytes / 1e6) / 1000
  return [{ code: 'rules/traffic-cap', until, measured, threshold: traffic, action: 'stop' }]
}
