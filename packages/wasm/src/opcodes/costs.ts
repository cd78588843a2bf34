/**
 * Fuel cost of instructions, version 1. One unit is about one simple machine instruction. Changing a number changes
 * every result digest, so add a new version instead of editing this one.
 */
export const FUEL_COSTS_V1 = {
  version: 1,
  /** Overhead of each call of `run` or `step` by the executor. */
  taskEntry: 64,
  /** Charged on every function entry, in addition to the function's instructions. */
  functionEntry: 2,
  /** Zeroing locals at function entry costs one unit per 2^localBytesShift bytes. */
  localBytesShift: 5,
  /**
   * A function that makes no calls and costs at most this much fuel gets no fuel check at its entry. For this cost, each loop
   * body is counted once.
   */
  unchecked: 128,
  /**
   * Maximum fuel that one charge may include in advance for short pieces of later code. Those pieces need no charge of their
   * own.
   */
  inAdvance: 16,
  /** nop, block, else and end, which produce no machine code. */
  structure: 0,
  /** Cost of every instruction without its own entry here, including `loop`. */
  simple: 1,
  load: 2,
  store: 2,
  branchTable: 3,
  call: 4,
  callIndirect: 8,
  integerDivision: 10,
  floatDivision: 8,
  squareRoot: 10,
  simd: 2,
  simdDivision: 12,
  simdSquareRoot: 16,
  /** Base cost of memory.init, memory.copy, memory.fill, table.init and table.copy. */
  bulk: 16,
  /** Bulk memory operations cost one unit per 2^bulkBytesShift bytes. */
  bulkBytesShift: 3,
  /** Units for each element of table.init and table.copy. */
  tableElement: 1,
  memoryGrow: 64,
  /** Cost of each page that memory.grow requests, counting at most `memoryGrowPages` pages. */
  memoryGrowPage: 8192,
  memoryGrowPages: 65_536,
  /** Base cost of input_read, output_write and log. Their length is charged in addition. */
  hostCall: 64,
  hostBytesShift: 3,
} as const
