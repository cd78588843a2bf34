import type { Fuel, Milliseconds } from '@askee/core'

export interface CheckpointPolicy {
  /** Maximum CPU time between two checkpoints. */
  readonly checkpointPeriod: Milliseconds
  /** Replicas stop at multiples of this amount of fuel, so that they can compare their checkpoints. */
  readonly checkpointFuel: bigint
}

/** Checkpoints above this size are made less often, to reduce disk writes. */
const CHEAP_BYTES = 64 * 1024 ** 2
/** Caps the factor by which large checkpoints lengthen the fuel interval, so that a task is still saved every few minutes. */
const MAX_FUEL_SCALE = 4
const MAX_PERIOD_SCALE = 2

/** An interrupted task is checkpointed only if it has this much unsaved CPU time. Less work is as quick to redo as to save. */
export const MIN_CPU_TIME_TO_CHECKPOINT: Milliseconds = 500

/**
 * Schedules a task's next checkpoint: at fuel `stopAt` or after `period` of CPU time, whichever comes first. Both intervals are
 * longer for larger checkpoints. They grow in powers of two, so that replicas with different intervals still stop at common
 * points.
 * @param last the checkpoint that the task resumes from
 */
export function planNextCheckpoint(
  { checkpointPeriod, checkpointFuel }: CheckpointPolicy,
  last: { readonly fuel: bigint; readonly bytes: number } = { fuel: 0n, bytes: 0 },
): { readonly stopAt: Fuel; readonly period: Milliseconds } {
  const scale = 2 ** Math.ceil(Math.log2(Math.max(1, last.bytes / CHEAP_BYTES)))
  const interval = checkpointFuel * BigInt(Math.min(scale, MAX_FUEL_SCALE))
  return {
    stopAt: ((last.fuel / interval + 1n) * interval) as Fuel,
    period: checkpointPeriod * Math.min(scale, MAX_PERIOD_SCALE),
  }
}
