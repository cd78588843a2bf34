import type { Milliseconds, Timestamp } from '@askee/core'

const DAY: Milliseconds = 86_400_000
/** Number of daily backups to retain. */
export const RETAINED_DAYS = 7

/**
 * Selects the backups to retain: one per UTC day (the newest), for the last seven days on which a backup was made. A machine that
 * was off for a month therefore keeps its backups.
 */
export function retainedGenerations(times: readonly Timestamp[]): Set<Timestamp> {
  const newest = new Map<number, Timestamp>()
  for (const time of [...times].sort((a, b) => a - b)) newest.set(Math.floor(time / DAY), time)
  return new Set([...newest.values()].slice(-RETAINED_DAYS))
}
