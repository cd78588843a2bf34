/**
 * The channel between the node and a runner. The frames of FRAMES.md travel as messages. A runner receives no messages while
 * it computes, so DATA, SUSPEND and freezing use shared memory.
 */

/** Indexes into `SharedChannel.cells`. */
export const CELL = {
  /** The length of DATA plus 1, or 0 while there is none. */
  dataLength: 0,
  suspend: 1,
  /** The number of the current freeze, or 0. With a flag, the runner could miss a thaw that another freeze follows. */
  freeze: 2,
  cpuPercent: 3,
} as const

export const MAX_DATA_BYTES = 1024 * 1024

/** The first message to a runner. */
export interface SharedChannel {
  readonly cells: Int32Array<SharedArrayBuffer>
  readonly data: Uint8Array<SharedArrayBuffer>
}

export interface FrameMessage {
  /** The name of a frame, or `frozen` when the runner has stopped for a freeze. */
  readonly name: string
  readonly payload: Uint8Array
}

export function createSharedChannel(): SharedChannel {
  return {
    cells: new Int32Array(new SharedArrayBuffer(4 * Object.keys(CELL).length)),
    data: new Uint8Array(new SharedArrayBuffer(MAX_DATA_BYTES)),
  }
}
