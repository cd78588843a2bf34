import { AskeeError } from '@askee/core'
import type { ContainmentLayerStatus, ContainmentTier } from '../executor.ts'
import type { FrameSizeLimits, FrameTypes } from '../frames.ts'
import type { Fault, ProcessUsage } from '../task-process.ts'

/** Type numbers of the frames exchanged with a warden (native-sandbox/PROTOCOL.md). */
export const WARDEN_FRAME_TYPE_CODES = {
  policy: 64,
  task: 65,
  freeze: 66,
  thaw: 67,
  kill: 68,
  usage: 69,
  report: 80,
  runner: 81,
  credit: 82,
  frozen: 83,
  thawed: 84,
  used: 85,
  exit: 86,
  refused: 87,
} as const satisfies FrameTypes<string>

export type WardenFrameName = keyof typeof WARDEN_FRAME_TYPE_CODES

export const MAX_FRAME_CHUNK_BYTES = 64 * 1024
/** Initial flow-control window: the bytes of TASK frames that may be sent before the warden grants credit. */
export const SEND_WINDOW_BYTES = 1024 * 1024
const REFUSED_BYTES = 4096
const USED_BYTES = 32
const EXIT_BYTES = 6

/** The frames that a warden may send first. */
export const STARTUP_FRAME_LIMITS: FrameSizeLimits<WardenFrameName> = {
  report: 64 * 1024,
  refused: REFUSED_BYTES,
}

/** The frames that a warden may send after REPORT. */
export const RUNNING_FRAME_LIMITS: FrameSizeLimits<WardenFrameName> = {
  runner: MAX_FRAME_CHUNK_BYTES,
  credit: 4,
  frozen: 4,
  thawed: 0,
  used: USED_BYTES,
  exit: EXIT_BYTES,
  refused: REFUSED_BYTES,
}

/** The containment that is actually enforced for one task. */
export interface WardenContainmentReport {
  readonly tier: ContainmentTier
  readonly layers: readonly ContainmentLayerStatus[]
  /** Whether the runner can be reused for another task after it returns a result. */
  readonly again: boolean
}

const MAX_LAYERS = 100

/** @throws AskeeError `sandbox/frame` */
export function decodeReport(payload: Uint8Array): WardenContainmentReport {
  let value: unknown
  try {
    value = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(payload))
  } catch {
    throw malformed('a REPORT of JSON')
  }
  if (!isRecord(value) || (value.tier !== 'contained' && value.tier !== 'process')) {
    throw malformed('a REPORT with a tier')
  }
  if (!Array.isArray(value.layers) || value.layers.length > MAX_LAYERS) {
    throw malformed(`a REPORT with at most ${MAX_LAYERS} layers`)
  }
  return { tier: value.tier, layers: value.layers.map(layerOf), again: value.again === true }
}

function layerOf(value: unknown): ContainmentLayerStatus {
  if (isRecord(value)) {
    const { name, state, detail } = value
    const isState = state === 'enforced' || state === 'missing'
    if (typeof name === 'string' && isState && typeof detail === 'string') return { name, state, detail }
  }
  throw malformed('layers with name, state and detail')
}

export function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null
}

export function decodeCreditFrame(payload: Uint8Array): number {
  return viewOf(payload, 4).getUint32(0, true)
}

export function decodeUsageReport(payload: Uint8Array): ProcessUsage {
  const view = viewOf(payload, USED_BYTES)
  return {
    cpuTime: Number(view.getBigUint64(0, true)) / 1000,
    peakMemoryBytes: Number(view.getBigUint64(16, true)),
  }
}

/** Why the warden ended a runner, by the cause in the EXIT frame. */
const VIOLATIONS: Readonly<Record<number, string>> = {
  2: 'it made a system call that the filter forbids',
  4: 'it broke the rules of FRAMES.md',
  6: 'it claimed a last filter that the kernel does not show',
}
const OUT_OF_MEMORY = 3

/** Decodes an EXIT frame as a fault of this node, for a runner that exited without a result. */
export function decodeExitFrame(payload: Uint8Array): Fault {
  const view = viewOf(payload, EXIT_BYTES)
  const how = `${view.getUint8(0) === 0 ? 'exit code' : 'signal'} ${view.getUint32(1, true)}`
  const cause = view.getUint8(5)
  const violation = VIOLATIONS[cause]
  if (violation) return { code: 'fault/engine', message: `the runner was ended: ${violation} (${how})` }
  return cause === OUT_OF_MEMORY
    ? { code: 'fault/host-memory', message: `the task's process took more memory than its limit (${how})` }
    : { code: 'fault/child-died', message: `the runner ended without a result: ${how}` }
}

/** Whether a fault from `decodeExitFrame` names SIGILL, SIGTRAP, SIGABRT, SIGBUS, SIGSEGV or SIGSYS, by their numbers on Linux. */
export function isCrash({ code, message }: Fault): boolean {
  return code === 'fault/child-died' && /signal (4|5|6|7|11|31)$/.test(message)
}

/** Converts a REFUSED frame to an error: `sandbox/policy`, `sandbox/tier` or `sandbox/start`. */
export function decodeRefusedFrame(payload: Uint8Array): AskeeError {
  const text = new TextDecoder().decode(payload)
  const what = /^(policy|tier): /.exec(text)?.[1] ?? 'start'
  return new AskeeError(`sandbox/${what}`, `the warden refused: ${text}`)
}

function viewOf(payload: Uint8Array, length: number): DataView {
  if (payload.byteLength !== length) throw malformed(`${length} bytes instead of ${payload.byteLength}`)
  return new DataView(payload.buffer, payload.byteOffset, payload.byteLength)
}

function malformed(expected: string): AskeeError {
  return new AskeeError('sandbox/frame', `malformed frame of the warden: expected ${expected}`)
}
