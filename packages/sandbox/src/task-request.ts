import { AskeeError, type Fuel, getOrInsert } from '@askee/core'
import { validateAndDecodeCheckpoint } from './checkpoint.ts'
import { type ExecutionRequest, MIN_PROCESS_BYTES } from './executor.ts'
import { linearMemoryLimit } from './memory-limit.ts'
import { MAX_INPUT_BYTES, MAX_MODULE_BYTES, MAX_OUTPUT_BYTES } from './messages.ts'
import { type ModuleMetadata, readModuleMetadata } from './module-shape.ts'
import type { SavedStateLimits } from './saved-state.ts'
import { inputOf } from './task-input.ts'
import type { Fault } from './task-process.ts'

const MAX_MEMORY_BYTES = 65_536 * 65_536
/** Longest delay that `setTimeout` supports. */
const MAX_WALL_TIME = 2_147_483_647
const MAX_FUEL = 2n ** 63n - 1n
/** Callers use one byte array for all tasks of a module. */
const shapes = new WeakMap<Uint8Array, ModuleMetadata>()

/** The parsed module and checkpoint of a request. */
export interface PreparedTask {
  readonly shape: ModuleMetadata
  readonly bounds: SavedStateLimits
  /** The validated state from the checkpoint in `request.resumeFrom`, or null for a new task. */
  readonly state: Uint8Array | null
}

/** Checks that the request's limits are in range. @throws AskeeError `sandbox/limits` */
export function assertValidLimits(request: ExecutionRequest): void {
  const { limits, stopAt = 0n as Fuel } = request
  const input = inputOf(request)
  const { fuel, cpuPercent = 100, processBytes = MIN_PROCESS_BYTES } = limits
  if (fuel < 1n || fuel > MAX_FUEL) throw outOfRange('fuel', fuel, 1, MAX_FUEL)
  expectInteger('memoryBytes', limits.memoryBytes, 0, MAX_MEMORY_BYTES)
  expectInteger('outputBytes', limits.outputBytes, 0, MAX_OUTPUT_BYTES)
  expectInteger('wallTime', Math.ceil(limits.wallTime), 1, MAX_WALL_TIME)
  expectInteger('cpuPercent', cpuPercent, 1, 100)
  expectInteger('processBytes', processBytes, MIN_PROCESS_BYTES, Number.MAX_SAFE_INTEGER)
  if (stopAt < 0n || stopAt > MAX_FUEL) throw outOfRange('stopAt', stopAt, 0, MAX_FUEL)
  if (input.byteLength > MAX_INPUT_BYTES) throw outOfRange('input', input.byteLength, 0, MAX_INPUT_BYTES)
}

/** Parses the module and checkpoint. If either is invalid, returns the fault to report. */
export function prepareTask(request: ExecutionRequest): PreparedTask | Fault {
  const { module, limits, resumeFrom } = request
  try {
    if (module.byteLength > MAX_MODULE_BYTES)
      return { code: 'fault/module', message: `expected a module of at most ${MAX_MODULE_BYTES} bytes` }
    const shape = getOrInsert(shapes, module, () => readModuleMetadata(module))
    const { minimumMemoryBytes: initial, maximumMemoryBytes: declared } = shape
    if (declared > limits.memoryBytes) {
      const message = `expected a memory of at most ${limits.memoryBytes} bytes, declared ${declared}`
      return { code: 'fault/module', message }
    }
    if (initial > linearMemoryLimit(limits))
      return { code: 'fault/host-memory', message: `the task starts with ${initial} bytes of memory` }
    const bounds = { ...shape, fuel: limits.fuel, outputBytes: limits.outputBytes }
    if ((resumeFrom ?? request.resumeFromSpool) !== undefined && shape.entry !== 'step')
      return { code: 'fault/bad-checkpoint', message: 'bad checkpoint: a module with run() has none' }
    if (resumeFrom === undefined) return { shape, bounds, state: null }
    return { shape, bounds, state: validateAndDecodeCheckpoint(resumeFrom, module, inputOf(request), bounds) }
  } catch (error) {
    if (!(error instanceof AskeeError)) throw error
    const code = error.code === 'sandbox/checkpoint' ? 'fault/bad-checkpoint' : 'fault/module'
    return { code, message: error.message }
  }
}

function expectInteger(name: string, value: number, least: number, most: number): void {
  if (!Number.isInteger(value) || value < least || value > most) throw outOfRange(name, value, least, most)
}

function outOfRange(name: string, value: number | bigint, least: number, most: number | bigint): AskeeError {
  return new AskeeError('sandbox/limits', `expected ${name} between ${least} and ${most}, received ${value}`)
}
