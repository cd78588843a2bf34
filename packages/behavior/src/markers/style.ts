/**
 * The modes in which a node writes markers. `attacked` applies after the node detected an impostor. `stealth` applies to
 * sessions with two encryption layers, as in paranoid mode. It uses fixed padding and a fixed timestamp style.
 */
export const MARKER_MODES = ['normal', 'attacked', 'stealth'] as const
export type MarkerMode = (typeof MARKER_MODES)[number]

/** Sections per message. Their order is the strongest marker, with 40,320 possibilities. */
export const MESSAGE_SECTION_COUNT = 8
export const SECTION_PERMUTATION_COUNT = 40_320
/** The possible padding lengths, in bytes. */
export const PADDING_LENGTHS = [0, 24, 48, 96] as const

/**
 * The personality traits that affect markers, each from 0 to 1. An observer can learn the traits, so they only adjust details.
 * Authentication relies on secrets alone.
 */
export interface MarkerTraits {
  readonly paranoia: number
  readonly patience: number
  readonly formality: number
}

/** The markers of one message. */
export interface MessageStyle {
  /** The section numbers, in the order written. */
  readonly order: readonly number[]
  /** Index into `PADDING_LENGTHS`. */
  readonly padding: number
  /** Whether the marker timestamp is exact to the millisecond or rounded to at least 10 ms. */
  readonly precision: 'fine' | 'coarse'
  /** Whether the marker timestamp is before or after the header's. */
  readonly timing: 'early' | 'late'
}

/** Number of secret bytes needed to derive one message's markers. */
export const MARKER_SEED_BYTES = 8

/**
 * Derives a message's markers from secret bytes. In the mode `stealth` only the order of the sections varies, because an
 * eavesdropper cannot see that order.
 */
export function deriveMessageStyle(secret: Uint8Array, mode: MarkerMode): MessageStyle {
  const view = new DataView(secret.buffer, secret.byteOffset, MARKER_SEED_BYTES)
  const order = permutation(view.getUint32(0) % SECTION_PERMUTATION_COUNT)
  if (mode === 'stealth')
    return { order, padding: PADDING_LENGTHS.length - 1, precision: 'coarse', timing: 'late' }
  const bits = view.getUint8(4)
  return {
    order,
    padding: bits & 3,
    precision: (bits & 4) === 0 ? 'fine' : 'coarse',
    timing: (bits & 8) === 0 ? 'early' : 'late',
  }
}

/** Returns the section order with this number, from 0 to 40,319, using the factorial number system. */
function permutation(number: number): readonly number[] {
  const left = Array.from({ length: MESSAGE_SECTION_COUNT }, (_, section) => section)
  const order: number[] = []
  for (let size = MESSAGE_SECTION_COUNT; size > 0; size--) {
    order.push(...left.splice(number % size, 1))
    number = Math.floor(number / size)
  }
  return order
}
