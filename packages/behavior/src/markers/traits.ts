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

/** Scales how long a node stays alert after an alarm: from half the base duration to twice, by paranoia. */
export function alertDuration({ paranoia }: MarkerTraits, base: Milliseconds): Milliseconds {
  return base * 2 ** (2 * paranoia - 1)
}

/** Scales the offset from the header's timestamp: from the minimum to twice that, by patience. */
export function timestampOffset({ patience }: MarkerTraits, minimum: Milliseconds): Milliseconds {
  return Math.round(minimum * (1 + patience))
}

/** The unit of a coarse timestamp: 100 ms for formal personalities, otherwise 10 ms. */
export function timestampGranularity({ formality }: MarkerTraits): Milliseconds {
  return formality < 0.5 ? 10 : 100
}
