import type { Timestamp } from '@askee/core'
import { DAY } from '@askee/core/units'

export const RETAINED_DAILY_BACKUPS = 7

/**
 * Selects the backups to retain: the newest backup of each of the last seven UTC days that have a backup. Days without a backup
 * do not count, so a machine that was off for a month keeps its backups.
 */
export function retainedGenerations(times: readonly Timestamp[]): Set<Timestamp> {
  const newest = new Map<number, Timestamp>()
  for (const time of [...times].sort((a, b) => a - b)) newest.set(Math.floor(time / DAY), time)
  return new Set([...newest.values()].slice(-RETAINED_DAILY_BACKUPS))
}
