import type { Milliseconds, Timestamp } from '@askee/core'
import { DEFAULT_RULES } from '@askee/governor/rules'
import type { Signals } from '@askee/profile'

/** Who touched a machine on which nobody is logged in is there for so long. */
const STAYS: Milliseconds = DEFAULT_RULES.awayAfter * 60_000
/** A touch that is later than now by more than this was heard before the clock was set back: it says nothing any more. */
const AHEAD: Milliseconds = 60_000

/**
 * The system may tell of an earlier touch than was heard, or of nobody: somebody who has not logged in is there all the same.
 * @param heard when whoever watches the keyboard heard of a touch last
 */
export function lastInput(
  heard: Timestamp | undefined,
  { at, input }: Pick<Signals, 'at' | 'input'>,
): Signals['input'] {
  if (heard === undefined || input === null || heard > at + AHEAD) return input
  if (input !== 'nobody') return Math.max(heard, input)
  return at - heard < STAYS ? heard : input
}
