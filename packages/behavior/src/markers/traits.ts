import type { Milliseconds } from '@askee/core'

/**
 * The personality traits that affect markers, each from 0 to 1. An observer can learn the traits, so they only adjust details.
 * Authentication relies on secrets alone.
 */
export interface MarkerTraits {
  readonly paranoia: number
  readonly patience: number
  readonly formality: number
}

/** How long a node stays alert after an alarm: from half of `base` to twice `base`, as the paranoia trait rises. */
export function alertDuration({ paranoia }: MarkerTraits, base: Milliseconds): Milliseconds {
  return base * 2 ** (2 * paranoia - 1)
}

/**
 * Returns how far a message's marker timestamp is shifted from the timestamp in its header. The shift grows with the patience
 * trait, from `minimum` to twice `minimum`.
 */
export function timestampOffset({ patience }: MarkerTraits, minimum: Milliseconds): Milliseconds {
  return Math.round(minimum * (1 + patience))
}

/** The unit of a coarse timestamp: 100 ms for formal personalities, otherwise 10 ms. */
export function timestampGranularity({ formality }: MarkerTraits): Milliseconds {
  return formality < 0.5 ? 10 : 100
}
