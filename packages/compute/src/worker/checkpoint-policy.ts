import type { Fuel, Milliseconds } from '@askee/core'

export interface CheckpointPolicy {
  /** CPU time after which a task is saved at the latest. */
  readonly checkpointPeriod: Milliseconds
  /** Replicas stop at the multiples of this fuel, so that they can compare their checkpoints. */
  readonly checkpointFuel: bigint
}

/** Saving takes about a second for this many bytes; larger checkpoints are made less often. */
const CHEAP_BYTES = 32 * 1024 ** 2

/** A task that is interrupted with less unsaved CPU time than this is killed at once: saving it would take about as long. */
export const MIN_UNSAVED: Milliseconds = 500

/**
 * When to make a task's next checkpoint: at `stopAt` or after `period` of CPU time, whichever comes first. Both intervals double with
 * the size of the checkpoint, so replicas that differ by a doubling still meet at every second stop.
 * @param last the checkpoint that the task resumes from
 */
export function nextCheckpoint(
  { checkpointPeriod, checkpointFuel }: CheckpointPolicy,
  last: { readonly fuel: bigint; readonly bytes: number } = { fuel: 0n, bytes: 0 },
): { readonly stopAt: Fuel; readonly period: Milliseconds } {
  const scale = 2 ** Math.ceil(Math.log2(Math.max(1, last.bytes / CHEAP_BYTES)))
  const interval = checkpointFuel * BigInt(scale)
  return { stopAt: ((last.fuel / interval + 1n) * interval) as Fuel, period: checkpointPeriod * scale }
}
