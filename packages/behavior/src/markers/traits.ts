import type { Milliseconds } from '@askee/core'

/**
 * The personality traits that affect markers, each from 0 to 1. They tune details only: an observer can learn
 * them, so authentication relies on secrets alone.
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

/** The marker timestamp's offset from the header's: from `minimum` to twice that, as the patience trait rises. */
export function timestampOffset({ patience }: MarkerTraits, minimum: Milliseconds): Milliseconds {
  return Math.round(minimum * (1 + patience))
}

/** The unit of a coarse timestamp: 100 ms for formal personalities, otherwise 10 ms. */
export function timestampGranularity({ formality }: MarkerTraits): Milliseconds {
  return formality < 0.5 ? 10 : 100
}
