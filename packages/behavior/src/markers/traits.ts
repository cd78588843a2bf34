import type { Milliseconds } from '@askee/core'

/**
 * The traits that show in what a node does, each from 0 to 1. They shape what is left open between partners; whether a message is
 * the partner's is decided by secrets alone, for whoever watches learns a habit.
 */
export interface Manner {
  readonly paranoia: number
  readonly patience: number
  readonly formality: number
}

/** Half as long for the most trusting as for one in the middle, and twice as long for the most paranoid. */
export function careFor({ paranoia }: Manner, usual: Milliseconds): Milliseconds {
  return usual * 2 ** (2 * paranoia - 1)
}

/** The patient are further from the time of the header, up to twice as far. */
export function awayBy({ patience }: Manner, least: Milliseconds): Milliseconds {
  return Math.round(least * (1 + patience))
}

/** What a coarse time is a multiple of: the formal give tenths of a second, others hundredths. */
export function coarsenessOf({ formality }: Manner): Milliseconds {
  return formality < 0.5 ? 10 : 100
}
