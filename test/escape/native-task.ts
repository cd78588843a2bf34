/** Runs one task on wasmtime under the warden, bypassing the executor. */
import type { Fuel } from '@askee/core'
import type { ExecutionLimits } from '@askee/sandbox'
import { DEFAULT_TEST_LIMITS } from '@askee/sandbox/testing'
import { FRAME_TYPES } from '../../packages/sandbox/src/frames.ts'
import {
  decodeFault,
  decodeResult,
  encodeGoFramePayload,
  encodeLoadHeader,
} from '../../packages/sandbox/src/messages.ts'
import { readModuleMetadata } from '../../packages/sandbox/src/module-shape.ts'
import { encodeFrame } from '../../packages/sandbox/test/support/frames.ts'
import { raiseChildPriorities } from './processes.ts'
import { EXIT_CAUSES, WARDEN_FRAME_TYPES, type WardenFrame, WardenTestDriver } from './warden.ts'

export interface WasmtimeTaskOptions {
  readonly input?: Uint8Array
  readonly limits?: Partial<ExecutionLimits>
  /** The saved state to resume from, without a checkpoint's header and digest. */
  readonly state?: Uint8Array
  /** Fuel after which the task stops with a checkpoint. */
  readonly stopAt?: Fuel
  /** Lines of the POLICY frame. */
  readonly policy?: string
  /** A command prefix for the warden, such as `prlimit`. */
  readonly command?: readonly string[]
  /** Timeout in milliseconds. Default: 60,000. */
  readonly timeout?: number
}

/** Encodes the frames of a task: LOAD, INPUT, an optional CHECKPOINT, and GO. */
export function encodeTaskFrames(
  module: Uint8Array,
  { input, limits, state, stopAt }: WasmtimeTaskOptions = {},
): Buffer {
  const { fuel, memoryBytes, outputBytes } = { ...DEFAULT_TEST_LIMITS, ...limits }
  const header = encodeLoadHeader({ fuel, memoryBytes, outputBytes, stateWords: stateWordsOf(module) })
  return Buffer.concat([
    encodeFrame('load', Buffer.concat([header, module])),
    encodeFrame('input', input ?? new Uint8Array(0)),
    ...(state === undefined ? [] : [encodeFrame('checkpoint', state)]),
    encodeFrame('go', encodeGoFramePayload(stopAt)),
  ])
}

function stateWordsOf(module: Uint8Array): number {
  try {
    return readModuleMetadata(module).stateWords
  } catch {
    return 0
  }
}

/** Starts the task without waiting for it, at normal priority if this user may set that. */
export function startWasmtimeTask(module: Uint8Array, task: WasmtimeTaskOptions = {}): WardenTestDriver {
  const warden = new WardenTestDriver(task.policy ?? '', task.command)
  void warden.ended.then(raiseChildPriorities(warden.pid))
  warden.sendTask(encodeTaskFrames(module, task))
  return warden
}

/**
 * Runs the task and returns its outcome as text. A result is given as its output in hex, its trap and its fuel. Otherwise the
 * text is a fault code, or the reason why the warden exited or refused to start.
 */
export async function runWasmtimeTask(module: Uint8Array, task: WasmtimeTaskOptions = {}): Promise<string> {
  const warden = startWasmtimeTask(module, task)
  const timer = setTimeout(() => void warden.close(), task.timeout ?? 60_000)
  try {
    return describeFrame(await waitForFinalFrame(warden), task.limits?.fuel ?? DEFAULT_TEST_LIMITS.fuel)
  } finally {
    clearTimeout(timer)
    await warden.close()
  }
}

export function waitForFinalFrame(warden: WardenTestDriver): Promise<WardenFrame | null> {
  return warden.untilInner(FRAME_TYPES.result, FRAME_TYPES.checkpoint, FRAME_TYPES.fault)
}

export function describeFrame(frame: WardenFrame | null, fuel: bigint): string {
  switch (frame?.kind) {
    case FRAME_TYPES.result: {
      const { result } = decodeResult(frame.payload, fuel)
      return `${Buffer.from(result.output).toString('hex')} ${result.trap} ${result.fuel}`
    }
    case FRAME_TYPES.fault:
      return decodeFault(frame.payload).code
    case FRAME_TYPES.checkpoint:
      return 'checkpointed'
    case WARDEN_FRAME_TYPES.exit:
      return `ended: ${EXIT_CAUSES[frame.payload[5]!] ?? frame.payload[5]}`
    case WARDEN_FRAME_TYPES.refused:
      return `refused: ${frame.payload.toString()}`
    default:
      return 'no answer'
  }
}
