/** Marker modes. A node uses `attacked` after detecting an impostor. In `stealth`, padding and times are fixed. */
export const MARKER_MODES = ['normal', 'attacked', 'stealth'] as const
export type Mode = (typeof MARKER_MODES)[number]

/** Sections per message. Their order is the strongest marker, with 40,320 possibilities. */
export const SECTION_COUNT = 8
export const ORDER_COUNT = 40_320
/** The possible padding lengths, in bytes. */
export const PADDINGS = [0, 24, 48, 96] as const

/** The markers of one message. */
export interface MessageStyle {
  /** The section numbers, in the order written. */
  readonly order: readonly number[]
  /** Index into PADDINGS. */
  readonly padding: number
  /** Whether the marker timestamp is exact to the millisecond or rounded to at least 10 ms. */
  readonly precision: 'fine' | 'coarse'
  /** Whether the marker timestamp is before or after the header's. */
  readonly timing: 'early' | 'late'
}

/** Secret bytes needed for one message's style. */
export const STYLE_BYTES = 8

/** Derives a message style from secret bytes. Stealth mode varies only the order, which observers cannot see. */
export function deriveMessageStyle(secret: Uint8Array, mode: Mode): MessageStyle {
  const view = new DataView(secret.buffer, secret.byteOffset, STYLE_BYTES)
  const order = permutation(view.getUint32(0) % ORDER_COUNT)
  if (mode === 'stealth') return { order, padding: PADDINGS.length - 1, precision: 'coarse', timing: 'late' }
  const bits = view.getUint8(4)
  return {
    order,
    padding: bits & 3,
    precision: (bits & 4) === 0 ? 'fine' : 'coarse',
    timing: (bits & 8) === 0 ? 'early' : 'late',
  }
}

/** The permutation with this index, from 0 to 40,319 (factorial number system). */
function permutation(number: number): readonly number[] {
  const left = Array.from({ length: SECTION_COUNT }, (_, section) => section)
  const order: number[] = []
  for (let size = SECTION_COUNT; size > 0; size--) {
    order.push(...left.splice(number % size, 1))
    number = Math.floor(number / size)
  }
  return order
}
