import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { V8_STACK_KB } from '@askee/wasm'

const run = promisify(execFile)
const SCRIPT = fileURLToPath(new URL('v8-answers.ts', import.meta.url))

/** For each of V8's WebAssembly compilers, the flags that make V8 use only that compiler. */
export const V8_COMPILERS = {
  liftoff: ['--liftoff-only'],
  turbofan: ['--no-liftoff', '--no-wasm-tier-up'],
} as const

/**
 * Runs the tasks generated from `count` seeds, starting at `first`, in one V8 process with these flags. `isRaw` skips
 * instrumentation.
 */
export async function runGeneratedTasksInV8(
  flags: readonly string[],
  first: number,
  count: number,
  { isRaw = false, node = process.execPath }: { isRaw?: boolean; node?: string } = {},
): Promise<Map<number, string>> {
  const options = isRaw ? ['--raw'] : []
  const args = [`--stack-size=${V8_STACK_KB}`, ...flags, SCRIPT, String(first), String(count), ...options]
  const { stdout } = await run(node, args, { maxBuffer: 1 << 30 })
  const lines = stdout.trim().split('\n')
  return new Map(
    lines.map((line) => [Number(line.slice(0, line.indexOf(' '))), line.slice(line.indexOf(' ') + 1)]),
  )
}
