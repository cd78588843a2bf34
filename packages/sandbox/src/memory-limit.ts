import { MIB } from '@askee/core/units'
import { type ExecutionLimits, type ExecutionRequest, MIN_PROCESS_BYTES } from './executor.ts'
import { inputOf } from './task-input.ts'

/** Memory limits are rounded up to a multiple of this, so that tasks with similar limits can use the same spare runners. */
const STEP = 16 * MIB
const BASE_ALLOWANCE = 64 * MIB
/** Bytes of compiler memory allowed per byte of instrumented module. V8 needs up to 150 for very large functions. */
const ALLOWANCE_GROWTH = 192
const MAX_ALLOWANCE = 1024 * MIB

/** Returns the bytes of memory that the engine may use for itself and for compiling `module`, on top of the task's limit. */
export function engineMemoryAllowance(module: Uint8Array): number {
  return Math.min(MAX_ALLOWANCE, roundUp(BASE_ALLOWANCE + ALLOWANCE_GROWTH * module.byteLength))
}

/** Returns the maximum size of a task's linear memory. This limit keeps the task from using memory reserved for the engine. */
export function linearMemoryLimit({ memoryBytes, processBytes = memoryBytes }: ExecutionLimits): number {
  // The limit applies to the memory of saved frames too, so it is never lower than a process needs anyway.
  return Math.max(MIN_PROCESS_BYTES, Math.min(memoryBytes, processBytes))
}

/** Returns the memory limit for a task's process. `overhead` is the engine's fixed memory use, independent of the module. */
export function runnerMemoryLimit(overhead: number, request: ExecutionRequest): number {
  const { module, limits } = request
  // The output buffer grows by doubling, so for a moment two copies exist.
  const task = limits.memoryBytes + inputOf(request).byteLength + 2 * limits.outputBytes
  const allowed = Math.min(overhead + task, limits.processBytes ?? Number.POSITIVE_INFINITY)
  return roundUp(allowed) + engineMemoryAllowance(module)
}

function roundUp(bytes: number): number {
  return Math.ceil(bytes / STEP) * STEP
}
