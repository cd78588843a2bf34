import type { Milliseconds, Timestamp } from '@askee/core'
import { DEFAULT_RULES } from '@askee/idle/governor/rules'
import type { MachineActivitySignals } from '@askee/idle/profile'

/** While nobody is logged in, the user counts as present for this long after the last keyboard or mouse input. */
const PRESENCE_TIMEOUT: Milliseconds = DEFAULT_RULES.awayAfter * 60_000
/** An input timestamp that lies further in the future than this is ignored: the clock must have been set back. */
const MAX_CLOCK_SKEW: Milliseconds = 60_000

/**
 * Returns the time of the last keyboard or mouse input, from the readings of both the operating system and the freezer. The
 * operating system's reading alone may lag behind, or miss a user who has not logged in.
 * @param detected when the freezer last detected input
 */
export function lastUserInputTime(
  detected: Timestamp | undefined,
  { at, input }: Pick<MachineActivitySignals, 'at' | 'input'>,
): MachineActivitySignals['input'] {
  if (detected === undefined || input === null || detected > at + MAX_CLOCK_SKEW) return input
  if (input !== 'nobody') return Math.max(detected, input)
  return at - detected < PRESENCE_TIMEOUT ? detected : input
}
