/** The kinds of control frame in the validation algorithm. */
export const FRAME_KIND = { function: 0, block: 1, loop: 2, if: 3, else: 4 } as const

export interface ControlFrame {
  kind: number
  params: Uint8Array
  results: Uint8Array
  /** Number of operands on the stack when the block began. `bytes` is their total size. */
  height: number
  bytes: number
  polymorphic: boolean
  /** Whether reachable code branches to the block's label. */
  targeted: boolean
  /** Index of the outermost control frame that reachable code in this block branches to. */
  lowestTarget: number
  /** Index of the edit that charges fuel for the block's first instructions; −1 if the block is unreachable. */
  entryRegion: number
  /** Index of the innermost loop that contains the block's instructions, or −1 outside any loop. */
  loop: number
  /** For an `if` in a loop, the edit that swaps its arms; otherwise −1. */
  exchange: number
}

export const NO_TYPES = new Uint8Array(0)

export function newControlFrame(): ControlFrame {
  return {
    kind: 0,
    params: NO_TYPES,
    results: NO_TYPES,
    height: 0,
    bytes: 0,
    polymorphic: false,
    targeted: false,
    lowestTarget: 0,
    entryRegion: 0,
    loop: -1,
    exchange: -1,
  }
}
