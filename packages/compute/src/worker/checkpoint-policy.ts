import type { Fuel, Milliseconds } from '@askee/core'

export interface CheckpointPolicy {
  /** Maximum CPU time between two checkpoints. */
  readonly checkpointPeriod: Milliseconds
  /** Replicas stop at multiples of this amount of fuel, so that they can compare their checkpoints. */
  readonly checkpointFuel: bigint
}

/** Checkpoints above this size are made less often, to reduce disk writes. */
const CHEAP_BYTES = 64 * 1024 ** 2
/** Caps on the scaling, so that even the largest task is saved every few minutes. */
const MAX_FUEL_SCALE = 4
const MAX_PERIOD_SCALE = 2

/** A task that is interrupted with less unsaved CPU time than this is killed at once: saving it would take about as long. */
export const MIN_UNSAVED: Milliseconds = 500

/**
 * When to make a task's next checkpoint: at `stopAt` or after `period` of CPU time, whichever comes first. Both intervals double with
 * the size of the checkpoint, up to a limit, so replicas that differ by a doubling still meet at every second stop.
 * @param last the checkpoint that the task resumes from
 */
export function nextCheckpoint(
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
