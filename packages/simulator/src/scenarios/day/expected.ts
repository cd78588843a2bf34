import type { Milliseconds, Timestamp } from '@askee/core'
import { DAY, HOUR, MINUTE } from '@askee/core/units'
import type { Rules } from '@askee/idle/governor/rules'
import type { DayScript } from './script.ts'

/** The delay before work resumes after a blocking condition has ended. */
const CLEAR: Milliseconds = MINUTE

/**
 * Computes for how long the rules allow work on this day, without using the governor's code. It assumes that:
 * - the rules allow work at all hours, but not while the owner is active;
 * - only the game exceeds the CPU threshold of the rules.
 */
export function allowedWorkTime(day: DayScript, rules: Rules): Milliseconds {
  const { works, plays, game, hot, unplugged } = day
  const closed = [...works, plays].map(({ from, to }) => ({ from, to: to + rules.awayAfter * MINUTE }))
  if (rules.processor !== null) closed.push({ from: plays.from, to: plays.to + rules.processorFor * MINUTE })
  if (rules.programs.length > 0) closed.push({ from: game.from, to: game.to + CLEAR })
  if (rules.temperature !== null) closed.push({ from: hot.from, to: hot.to + CLEAR })
  if (rules.battery !== null) {
    const low = unplugged.from + (Math.max(0, unplugged.charge - rules.battery) / unplugged.drain) * HOUR
    if (low < unplugged.to) closed.push({ from: low, to: unplugged.to + CLEAR })
  }
  let open = 0
  let at: Timestamp = day.midnight
  for (const { from, to } of closed.sort((a, b) => a.from - b.from)) {
    open += Math.max(0, from - at)
    at = Math.max(at, to)
  }
  return open + Math.max(0, day.midnight + DAY - at)
}
