import type { Fuel, Milliseconds } from '@askee/core'
import type { TaskResult } from '@askee/sandbox'

/** Fuel per millisecond of CPU time on a machine of median speed. */
export const FUEL_PER_MILLISECOND = 2.5e6

/** A module whose `run` is an empty loop. It is admitted and instrumented like any other, but never executed. */
export const MODULE = Uint8Array.from(
  Buffer.from(
    '0061736d0100000001040160000003020100050401010101071002066d656d6f727902000372756e00000a0901070003400c000b0b',
    'hex',
  ),
)

/** What a task would do in a real sandbox. It travels as the task's input. */
export interface SimulatedTask {
  /** Unique within a simulation. */
  readonly id: number
  /** On a machine of median speed. */
  readonly cpuTime: Milliseconds
  readonly memoryBytes: number
  /** Whether the engine crashes at the task's end, on every machine. */
  readonly crashes: boolean
  /** Default: a few bytes. */
  readonly inputBytes?: number
  readonly outputBytes?: number
}

export function encodeTask({
  id,
  cpuTime,
  memoryBytes,
  crashes,
  inputBytes,
  outputBytes,
}: SimulatedTask): Uint8Array {
  const fields = [id, cpuTime, memoryBytes, Number(crashes), ...(outputBytes ? [outputBytes] : [])]
  return padded(Float64Array.from(fields).buffer, inputBytes)
}

export function decodeTask(input: Uint8Array): SimulatedTask {
  const [id = 0, cpuTime = 0, memoryBytes = 0, crashes, outputBytes] = new Float64Array(
    Uint8Array.from(input.subarray(0, 40)).buffer,
  )
  return { id, cpuTime, memoryBytes, crashes: crashes === 1, ...(outputBytes && { outputBytes }) }
}

export function fuelOf({ cpuTime }: SimulatedTask): number {
  return Math.ceil(cpuTime * FUEL_PER_MILLISECOND)
}

/** @param lie 0 for the right result. Nodes that use the same other number agree on a wrong one. */
export function resultOf(task: SimulatedTask, lie = 0): TaskResult {
  const output = padded(Uint32Array.of(task.id, lie).buffer, task.outputBytes)
  return { output, trap: null, fuel: BigInt(fuelOf(task)) as Fuel }
}

function padded(head: ArrayBuffer, length = 0): Uint8Array {
  const bytes = new Uint8Array(Math.max(length, head.byteLength))
  bytes.set(new Uint8Array(head))
  return bytes
}
