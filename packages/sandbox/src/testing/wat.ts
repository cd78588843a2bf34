import { instrument } from '@askee/wasm'
import wabtModule from 'wabt'

const FEATURES = { bulk_memory: true, simd: true, mutable_globals: true, multi_value: true }

let wabt: ReturnType<typeof wabtModule> | undefined

/** Assembles a module from the WebAssembly text format. */
export async function compileWatText(text: string): Promise<Uint8Array> {
  wabt ??= wabtModule()
  const parsed = (await wabt).parseWat('task.wat', text, FEATURES)
  try {
    return parsed.toBinary({}).buffer
  } finally {
    parsed.destroy()
  }
}

export interface TaskModuleSource {
  /** Minimum and maximum memory size in pages. */
  readonly pages?: readonly [number, number]
  /** Types, functions, tables and other fields, in the WebAssembly text format. */
  readonly body: string
}

const IMPORTS = `
    (import "askee" "input_size" (func $input_size (result i32)))
    (import "askee" "input_read" (func $input_read (param i32 i32 i32) (result i32)))
    (import "askee" "output_write" (func $output_write (param i32 i32)))
    (import "askee" "log" (func $log (param i32 i32)))`

/** Builds and instruments a module that implements the task interface. */
export async function buildInstrumentedTask({ pages = [1, 4], body }: TaskModuleSource): Promise<Uint8Array> {
  const plain = await compileWatText(
    `(module ${IMPORTS} (memory (export "memory") ${pages[0]} ${pages[1]}) ${body})`,
  )
  return instrument(plain).bytes
}

/**
 * Builds a module that looks instrumented but updates its counters manually: `$burn` (i64) consumes fuel, and `$fuel` and
 * `$stack` can be set freely. Tests use it to set exact fuel amounts, or counter values that real instrumentation never produces.
 */
export function buildManuallyMeteredTask(instructions: string, rest = ''): Promise<Uint8Array> {
  return compileWatText(`(module ${IMPORTS} (memory (export "memory") 1 4)
    (global $fuel (export "askee_fuel") (mut i64) (i64.const 0))
    (global $stack (export "askee_stack") (mut i32) (i32.const 1000))
    (func $burn (param i64)
      (global.set $fuel (i64.sub (global.get $fuel) (local.get 0)))
      (if (i64.lt_s (global.get $fuel) (i64.const 0)) (then unreachable)))
    ${rest} (func (export "run") ${instructions}))`)
}

/** Builds a task module whose `run` function consists of `instructions`. */
export function buildTaskFromInstructions(instructions: string, rest = ''): Promise<Uint8Array> {
  return buildInstrumentedTask({ body: `${rest} (func (export "run") ${instructions})` })
}
