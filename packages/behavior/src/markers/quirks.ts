import type { Milliseconds } from '@askee/core'
import type { DelayOccasion } from '@askee/keys'
import type { MarkerMode } from './style.ts'

/** A personality's visible habits. An observer can copy them, so no receiver verifies them. */
export interface MarkerQuirks {
  readonly rhythm: keyof typeof RHYTHMS
  readonly padding: 'tight' | 'round' | 'generous' | 'changing'
  readonly figures: 'rounded' | 'exact'
}

/** The delays of successive background requests, in milliseconds. */
const RHYTHMS = {
  even: [8],
  'long-short': [16, 4],
  'short-long': [4, 16],
  'in-bursts': [2, 2, 2, 18],
} as const
const PADDING_UNIT = 32

/**
 * The number of bytes to add to a message. It is at most 64, and twice as much under attack as otherwise.
 * @param length the message's length without them
 * @param noise a byte that an observer cannot predict
 */
export function quirkPadding(
  { padding }: MarkerQuirks,
  mode: MarkerMode,
  length: number,
  noise: number,
): number {
  if (mode === 'stealth' || padding === 'tight') return 0
  const unit = mode === 'attacked' ? 2 * PADDING_UNIT : PADDING_UNIT
  if (padding === 'round') return (unit - (length % unit)) % unit
  return padding === 'generous' ? unit : noise % unit
}

/**
 * The delay of a background request (at most 20 ms) or of a retry (twice that). Under attack the rhythm is twice as fast.
 * @param beat the number of earlier delays in this session
 */
export function quirkDelay(
  { rhythm, figures }: MarkerQuirks,
  mode: MarkerMode,
  occasion: DelayOccasion,
  beat: number,
): Milliseconds {
  if (mode === 'stealth') return 0
  const pattern = RHYTHMS[rhythm]
  const exact = pattern[beat % pattern.length] as Milliseconds
  const delay = figures === 'rounded' ? 10 * Math.ceil(exact / 10) : exact
  return (delay * (occasion === 'retry' ? 2 : 1)) / (mode === 'attacked' ? 2 : 1)
}
