import {
  FUEL_COUNTER_EXPORT,
  FUEL_RESERVE_EXPORT,
  HOST_OOM_SENTINEL,
  STACK_BUDGET_EXPORT,
} from '../constants.ts'
import type { TrapCode } from '../trap.ts'
import { type EngineExports, type EngineGlobal, type EngineMemory, WEBASSEMBLY_ENGINE } from './engine.ts'

/** Maps substrings of V8's error messages to trap codes. */
const TRAPS: readonly (readonly [string, TrapCode])[] = [
  ['unreachable', 'unreachable'],
  ['memory access out of bounds', 'memory-out-of-bounds'],
  ['data segment out of bounds', 'memory-out-of-bounds'],
  ['element segment out of bounds', 'table-out-of-bounds'],
  ['table index is out of bounds', 'table-out-of-bounds'],
  ['table access out of bounds', 'table-out-of-bounds'],
  ['null function', 'indirect-call-mismatch'],
  ['function signature mismatch', 'indirect-call-mismatch'],
  ['divide by zero', 'divide-by-zero'],
  ['remainder by zero', 'divide-by-zero'],
  ['divide result unrepresentable', 'integer-overflow'],
  ['float unrepresentable in integer range', 'invalid-conversion'],
]

class OutputTooLarge extends Error {}

export interface RunResult {
  readonly output: Uint8Array
  readonly trap: TrapCode | 'host-shortage' | null
  /** Fuel used; −1 for a module without the pass. */
  readonly fuel: bigint
  readonly memory: Uint8Array
  /** The values of the exported globals, by name. */
  readonly globals: Readonly<Record<string, number | bigint>>
}

/**
 * Runs a module, instrumented or not, in this process by the rules of docs/reference/determinism.md. There is no sandbox, so use
 * it only for trusted modules in tests.
 *
 * @throws Error if the engine itself fails, for example by exhausting the native stack
 */
export function runInV8(
  bytes: Uint8Array,
  options: {
    entry?: string
    input?: Uint8Array
    shared?: Uint8Array
    fuel?: bigint
    outputBytes?: number
    afterStep?: (exports: EngineExports) => void
  } = {},
): RunResult {
  const { entry = 'run', input = new Uint8Array(0), fuel = 10_000_000n, outputBytes = 65_536 } = options
  const module = new WEBASSEMBLY_ENGINE.Module(bytes)
  const output: number[] = []
  let memory: EngineMemory | null = null
  const span = (at: number, length: number): Uint8Array => {
    const all = new Uint8Array((memory as EngineMemory).buffer)
    if ((at >>> 0) + (length >>> 0) > all.byteLength)
      throw new WEBASSEMBLY_ENGINE.RuntimeError('memory access out of bounds')
    return all.subarray(at >>> 0, (at >>> 0) + (length >>> 0))
  }
  const read = (source: Uint8Array, target: number, offset: number, length: number): number => {
    const part = source.subarray(offset, offset + (length >>> 0))
    span(target, length).set(part)
    return part.byteLength
  }
  const askee = {
    input_size: () => input.byteLength,
    input_read: (target: number, offset: number, length: number) => read(input, target, offset >>> 0, length),
    shared_read: (target: number, offset: bigint, length: number) =>
      read(options.shared ?? new Uint8Array(0), target, Number(BigInt.asUintN(64, offset)), length),
    output_write(at: number, length: number): void {
      const part = span(at, length)
      if (output.length + part.byteLength > outputBytes) throw new OutputTooLarge()
      for (const byte of part) output.push(byte)
    },
    log(at: number, length: number): void {
      span(at, length)
    },
  }
  const instance = new WEBASSEMBLY_ENGINE.Instance(module, { askee })
  const exported = instance.exports
  memory = (exported.memory as EngineMemory | undefined) ?? null
  const left = exported[FUEL_COUNTER_EXPORT] as EngineGlobal | undefined
  const stack = exported[STACK_BUDGET_EXPORT] as EngineGlobal | undefined
  if (left !== undefined) left.value = fuel
  let trap: TrapCode | 'host-shortage' | null = null
  try {
    const main = exported[entry] as () => unknown
    if (entry === 'step') while (main() !== 0) options.afterStep?.(exported)
    else main()
  } catch (error) {
    trap = trapOf(error)
  }
  const reserve = exported[FUEL_RESERVE_EXPORT] as EngineGlobal | undefined
  if (left !== undefined && reserve !== undefined)
    left.value = (left.value as bigint) + (reserve.value as bigint)
  if (stack !== undefined && (stack.value as number) < 0) trap = 'stack-overflow'
  if (left !== undefined && (left.value as bigint) < 0n) trap = 'out-of-fuel'
  if (stack?.value === HOST_OOM_SENTINEL) trap = 'host-shortage'
  const used = left === undefined ? -1n : trap === 'out-of-fuel' ? fuel : fuel - (left.value as bigint)
  return {
    output: Uint8Array.from(output),
    trap,
    fuel: used,
    memory: memory === null ? new Uint8Array(0) : new Uint8Array(memory.buffer),
    globals: numbers(exported),
  }
}

function trapOf(error: unknown): TrapCode {
  if (error instanceof OutputTooLarge) return 'output-too-large'
  if (error instanceof WEBASSEMBLY_ENGINE.RuntimeError) {
    const found = TRAPS.find(([text]) => error.message.includes(text))
    if (found !== undefined) return found[1]
  }
  throw error
}

function numbers(exported: EngineExports): Record<string, number | bigint> {
  const out: Record<string, number | bigint> = {}
  for (const [name, value] of Object.entries(exported)) {
    if (value instanceof WEBASSEMBLY_ENGINE.Global && !name.startsWith('askee_')) out[name] = value.value
  }
  return out
}
