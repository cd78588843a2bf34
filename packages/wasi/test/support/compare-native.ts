import { utf8 } from '@askee/core'
import { instrument } from '@askee/wasm'
import { runInV8 } from '@askee/wasm/testing'
import { expect, type TestContext } from 'vitest'
import { decodeProgramOutput, encodeProgramInput, type ProgramOutput, prepareTask } from '../../src/index.ts'
import { compileNativeAndWasi, runNative } from '../programs/compile.ts'

const MEMORY = 256 * 1_048_576
const FILES = [
  { path: 'data/numbers.txt', bytes: utf8('1.5\n2.25\n1e-300\n0.1\n') },
  { path: 'data/größe & more.txt', bytes: utf8('a') },
]
const ENV = { GREETING: 'grüße' }

/** Converts the output to text, so that failures are readable. */
function asText({ stdout, stderr, files, exitCode }: ProgramOutput): unknown {
  const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1')
  const made = files.map(({ path, bytes }) => [path, text(bytes)] as const)
  return { stdout: text(stdout), stderr: text(stderr), exitCode, made: Object.fromEntries(made.toSorted()) }
}

/** Runs a program natively and as a task and compares the output. Skips with a message if its compiler is missing. */
export async function expectSameAsNative(
  source: string,
  args: readonly string[],
  { skip }: TestContext,
): Promise<void> {
  const programs = compileNativeAndWasi(source) ?? skip(`no compiler for ${source}`)
  const stdin = utf8('To be, or not to be:\nthat is the question\r\n'.repeat(50))
  const { module } = await prepareTask(programs.wasi, { memoryBytes: MEMORY, input: 'described' })
  const { bytes } = instrument(module, { maxMemoryBytes: MEMORY })
  const input = encodeProgramInput({
    args: ['program', ...args],
    env: ENV,
    stdin,
    files: FILES,
    seed: new Uint8Array(8),
  })
  const run = runInV8(bytes, { input, fuel: 10n ** 10n, outputBytes: 1 << 24 })
  expect(run.trap).toBeNull()
  const native = runNative(programs.native, { args, stdin, files: FILES, env: ENV })
  programs.remove()
  expect(asText(decodeProgramOutput(run.output))).toEqual(asText(native))
}
