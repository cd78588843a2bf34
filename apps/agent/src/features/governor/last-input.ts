import type { Milliseconds, Timestamp } from '@askee/core'
import { DEFAULT_RULES } from '@askee/governor/rules'
import type { Signals } from '@askee/profile'

/** How long input counts as presence on a machine where no user is logged in. */
const PRESENCE_TIMEOUT: Milliseconds = DEFAULT_RULES.awayAfter * 60_000
/** Input that is further in the future was detected before the clock was set back, and is ignored. */
const MAX_CLOCK_SKEW: Milliseconds = 60_000

/**
 * The time of the last user input. The system may report an earlier time than the freezer detected, or miss a user who has not
 * logged in.
 * @param detected when the freezer last detected input
 */
export function lastInput(
  detected: Timestamp | undefined,
  { at, input }: Pick<Signals, 'at' | 'input'>,
): Signals['input'] {
  if (detected === undefined || input === null || detected > at + MAX_CLOCK_SKEW) return input
  if (input !== 'nobody') return Math.max(detected, input)
  return at - detected < PRESENCE_TIMEOUT ? detected : input
}
