import type { Fuel, Milliseconds } from '@askee/core'

export interface CheckpointPolicy {
  /** Maximum CPU time between two checkpoints. */
  readonly checkpointPeriod: Milliseconds
  /** Replicas stop at multiples of this amount of fuel, so that they can compare their checkpoints. */
  readonly checkpointFuel: bigint
}

interface Position {
  readonly fuel: bigint
  readonly cpuTime?: Milliseconds
}

/** Checkpoints above this size are made less often, to reduce disk writes. */
const CHEAP_BYTES = 64 * 1024 ** 2
/** Caps the factor by which large checkpoints lengthen the fuel interval, while the disk's budget suffices. */
const MAX_FUEL_SCALE = 4
const MAX_PERIOD_SCALE = 2
/**
 * Fuel per millisecond, assumed until a task's speed is known. It errs on the slow side, because a stop by the clock ends the
 * task's process and yields a checkpoint that no replica shares.
 */
const INITIAL_FUEL_RATE = 2.5e6

/**
 * Schedules a task's next checkpoint: at fuel `stopAt` or after `period` of CPU time, whichever comes first. Both intervals are
 * longer for larger checkpoints. They grow in powers of two, so that replicas with different intervals still stop at common
 * points. A program that uses fuel slowly gets a shorter fuel interval, so that it reaches such a point within the period.
 * @param last the checkpoint that the task resumes from, with the task's CPU time up to it
 * @param delay the minimum interval that the disk's budget allows
 */
export function planNextCheckpoint(
  { checkpointPeriod, checkpointFuel }: CheckpointPolicy,
  last: Position & { readonly bytes: number } = { fuel: 0n, bytes: 0 },
  delay: Milliseconds = 0,
): { readonly stopAt: Fuel; readonly period: Milliseconds } {
  const scale = 2 ** Math.ceil(Math.log2(Math.max(1, last.bytes / CHEAP_BYTES)))
  const period = checkpointPeriod * Math.min(scale, MAX_PERIOD_SCALE)
  // A shorter delay is about the usual interval. Whatever that overspends lengthens later delays.
  if (2 * delay > period) {
    const wanted = fuelRateOf(last) * delay
    const interval = shortenToFit(checkpointFuel << 32n, last, 2 * delay)
    const earliest = last.fuel + BigInt(Math.floor(wanted / 2))
    return { stopAt: ((earliest / interval + 1n) * interval) as Fuel, period: 3 * delay }
  }
  const interval = shortenToFit(checkpointFuel * BigInt(Math.min(scale, MAX_FUEL_SCALE)), last, period)
  return { stopAt: ((last.fuel / interval + 1n) * interval) as Fuel, period }
}

/**
 * Whether to report a checkpoint to a requester that wants a message only every `pace` milliseconds. The reported checkpoints lie
 * on a coarser grid of fuel, which replicas also have in common.
 * @param previous the fuel of the checkpoint before it
 */
export function shouldReportCheckpoint(
  { checkpointPeriod, checkpointFuel }: CheckpointPolicy,
  previous: bigint,
  reached: Position,
  pace: Milliseconds,
): boolean {
  if (2 * pace <= checkpointPeriod) return true
  const interval = shortenToFit(checkpointFuel * BigInt(MAX_FUEL_SCALE), reached, 2 * pace)
  return reached.fuel / interval > previous / interval
}

/** Halves a fuel interval until the task, at its average speed, covers it within `period`. */
function shortenToFit(longest: bigint, position: Position, period: Milliseconds): bigint {
  const reachable = fuelRateOf(position) * period
  let interval = longest
  while (interval > 1n && interval > reachable) interval /= 2n
  return interval
}

function fuelRateOf({ fuel, cpuTime }: Position): number {
  return !cpuTime || fuel === 0n ? INITIAL_FUEL_RATE : Number(fuel) / cpuTime
}
