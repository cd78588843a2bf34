import type { Milliseconds, Timestamp } from '@askee/core'
import { DEFAULT_RULES } from '@askee/governor/rules'
import type { Signals } from '@askee/profile'

/** How long after the last input the user still counts as present, if nobody is logged in. */
const PRESENCE_TIMEOUT: Milliseconds = DEFAULT_RULES.awayAfter * 60_000
/** An input time further in the future than this is ignored, because the clock was set back since. */
const MAX_CLOCK_SKEW: Milliseconds = 60_000

/**
 * Returns the time of the last user input, combining the operating system's value with the freezer's. The system alone
 * may lag behind, or miss a user who has not logged in.
 * @param detected when the freezer last detected input
 */
export function lastUserInputTime(
  detected: Timestamp | undefined,
  { at, input }: Pick<Signals, 'at' | 'input'>,
): Signals['input'] {
  if (detected === undefined || input === null || detected > at + MAX_CLOCK_SKEW) return input
  if (input !== 'nobody') return Math.max(detected, input)
  return at - detected < PRESENCE_TIMEOUT ? detected : input
}
