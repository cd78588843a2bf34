import { AskeeError, type Fuel } from '@askee/core'
import { TRAP_CODES } from '@askee/wasm'
import type { TaskResult } from './executor.ts'
import type { FrameSizeLimits } from './frames.ts'
import type { Fault, ProcessUsage } from './task-process.ts'

/** Size limits from FRAMES.md, in bytes. */
export const MAX_MODULE_BYTES = 512 * 1024 * 1024
export const MAX_INPUT_BYTES = 256 * 1024 * 1024
export const MAX_OUTPUT_BYTES = 1024 * 1024 * 1024
const MAX_STATE_BYTES = 4095 * 1024 * 1024
const MAX_LOG_LINE_BYTES = 4096
/** Maximum bytes that one task may log: enough for debugging, too little to fill a disk. */
export const MAX_LOG_BYTES = 64 * 1024
/**
 * If a module has a custom section of this name, the V8 runner logs a line after a trap: this name, and the indices of the
 * functions on the stack, innermost first. `instrument` drops such a section, so only its caller can add one.
 */
export const BACKTRACE_SECTION = 'askee.backtrace'
/** Minimum bytes charged for a log line, so that a task cannot flood the log with empty lines. */
export const MIN_BYTES_CHARGED_PER_LOG_LINE = 16
const HELLO_BYTES = 4096
const PROGRESS_BYTES = 24
const READ_BYTES = 12
const MAX_DATA_BYTES = 1024 * 1024
export const RESULT_HEADER_BYTES = 25
const FAULT_BYTES = 1024

/** The faults that a runner may report about itself. On the wire, a fault is encoded as its index in this list. */
const RUNNER_FAULTS = ['fault/engine', 'fault/host-memory', 'fault/module', 'fault/bad-checkpoint'] as const

export const HELLO_FRAME_LIMITS: FrameSizeLimits = { hello: HELLO_BYTES }

/** The frames that a runner may send between GO and its last frame. */
export function frameLimitsWhileRunning(outputBytes: number): FrameSizeLimits {
  return {
    progress: PROGRESS_BYTES,
    read: READ_BYTES,
    log: MAX_LOG_LINE_BYTES,
    result: RESULT_HEADER_BYTES + outputBytes,
    checkpoint: MAX_STATE_BYTES,
    fault: FAULT_BYTES,
  }
}

/** Returns the runner's configuration text from a HELLO frame. Throws `sandbox/frame` if it is malformed. */
export function decodeHelloFrame(payload: Uint8Array): string {
  const version = viewOf(payload, 2).getUint16(0, true)
  if (version !== 1) throw unexpected('protocol 1', version)
  return new TextDecoder().decode(payload.subarray(2))
}

export interface LoadFramePayload {
  readonly fuel: bigint
  readonly memoryBytes: number
  readonly outputBytes: number
  readonly stateWords: number
}

/** Encodes the part of the LOAD payload that precedes the module bytes. */
export function encodeLoadHeader(load: LoadFramePayload): Uint8Array {
  const out = new Uint8Array(28)
  const view = new DataView(out.buffer)
  view.setBigUint64(0, load.fuel, true)
  view.setBigUint64(8, BigInt(load.memoryBytes), true)
  view.setUint32(16, load.outputBytes, true)
  view.setUint32(20, MAX_LOG_BYTES, true)
  view.setUint32(24, load.stateWords, true)
  return out
}

export function encodeGoFramePayload(stopAt: bigint | undefined): Uint8Array {
  const out = new Uint8Array(stopAt === undefined ? 0 : 8)
  if (stopAt !== undefined) new DataView(out.buffer).setBigUint64(0, stopAt, true)
  return out
}

export function decodeProgress(payload: Uint8Array, limit: bigint): { fuel: Fuel; self: ProcessUsage } {
  const view = viewOf(payload, PROGRESS_BYTES)
  return { fuel: fuelAt(view, 0, limit), self: selfReportAt(view, 8) }
}

export function decodeReadRequest(payload: Uint8Array): { offset: number; length: number } {
  const view = viewOf(payload, READ_BYTES)
  const length = view.getUint32(8, true)
  if (length > MAX_DATA_BYTES) throw unexpected(`a read of at most ${MAX_DATA_BYTES} bytes`, length)
  return { offset: Number(view.getBigUint64(0, true)), length }
}

export function decodeResult(payload: Uint8Array, limit: bigint): { result: TaskResult; self: ProcessUsage } {
  const view = viewOf(payload, RESULT_HEADER_BYTES)
  const code = view.getUint8(0)
  const trap = code === 0 ? null : TRAP_CODES[code - 1]
  if (trap === undefined) throw unexpected('a trap code', code)
  const result = { output: payload.subarray(RESULT_HEADER_BYTES), trap, fuel: fuelAt(view, 1, limit) }
  return { result, self: selfReportAt(view, 9) }
}

export function decodeFault(payload: Uint8Array): Fault {
  const index = viewOf(payload, 1).getUint8(0)
  const code = RUNNER_FAULTS[index]
  if (code === undefined) throw unexpected('a fault code', index)
  return { code, message: new TextDecoder().decode(payload.subarray(1)) }
}

function viewOf(payload: Uint8Array, atLeast: number): DataView {
  if (payload.byteLength < atLeast) throw unexpected(`at least ${atLeast} bytes`, payload.byteLength)
  return new DataView(payload.buffer, payload.byteOffset, payload.byteLength)
}

function fuelAt(view: DataView, offset: number, limit: bigint): Fuel {
  const fuel = view.getBigUint64(offset, true)
  if (fuel > limit) throw unexpected(`fuel up to ${limit}`, fuel)
  return fuel as Fuel
}

function selfReportAt(view: DataView, offset: number): ProcessUsage {
  return {
    cpuTime: Number(view.getBigUint64(offset, true)) / 1000,
    peakMemoryBytes: Number(view.getBigUint64(offset + 8, true)),
  }
}

function unexpected(expected: string, received: number | bigint): AskeeError {
  return new AskeeError('sandbox/frame', `expected ${expected}, received ${received}`)
}
