import { writeFile } from 'node:fs/promises'
import { join, parse } from 'node:path'
import { errorCode, type Fuel } from '@askee/core'
import { type Executor, listIsolatingLayers } from '@askee/sandbox'
import { decodeProgramOutput, encodeProgramInput, type ProgramFile, prepareTask } from '@askee/wasi'
import { check } from '../simulate/design/testbed.ts'
import { ReferenceRunner } from '../simulate/reference.ts'

const LIMITS = { fuel: 100_000_000n as Fuel, memoryBytes: 16 * 2 ** 20, outputBytes: 4096, wallTime: 60_000 }
const [OPENED_FILE, OPENED_SOCKET] = [1, 2]

/**
 * A WASI program that opens the file that its only argument names, and accepts a connection, which is WASI's only way to a
 * socket. Its exit code has a bit for each success.
 *
 * ```wat
 * (drop (call $args_sizes_get (i32.const 0) (i32.const 4)))
 * (drop (call $args_get (i32.const 8) (i32.const 16)))
 * (call $proc_exit (i32.or
 *   (i32.eqz (call $path_open (i32.const 3) (i32.const 0) (i32.const 16) (i32.sub (i32.load (i32.const 4)) (i32.const 1))
 *     (i32.const 0) (i64.const 2) (i64.const 0) (i32.const 0) (i32.const 0)))
 *   (i32.shl (i32.eqz (call $sock_accept (i32.const 3) (i32.const 0) (i32.const 0))) (i32.const 1))))
 * ```
 */
const PROBE = Buffer.from(
  'AGFzbQEAAAABIgVgAn9/AX9gCX9/f39/fn5/fwF/YAN/f38Bf2ABfwBgAAACtgEFFndhc2lfc25hcHNob3RfcHJldmlldzEOYXJnc19zaXplc19nZXQAABZ3YXNpX3NuYXBzaG90X3ByZXZpZXcxCGFyZ3NfZ2V0AAAWd2FzaV9zbmFwc2hvdF9wcmV2aWV3MQlwYXRoX29wZW4AARZ3YXNpX3NuYXBzaG90X3ByZXZpZXcxC3NvY2tfYWNjZXB0AAIWd2FzaV9zbmFwc2hvdF9wcmV2aWV3MQlwcm9jX2V4aXQAAwMCAQQFAwEAAQcTAgZtZW1vcnkCAAZfc3RhcnQABQo8AToAQQBBBBAAGkEIQRAQARpBA0EAQRBBBCgCAEEBa0EAQgJCAEEAQQAQAkVBA0EAQQAQA0VBAXRyEAQL',
  'base64',
)

/** Runs one small task. Throws if the executor does not return its result. */
export async function runTrialTask(executor: Executor): Promise<void> {
  const { module } = await prepareTask(PROBE, { memoryBytes: LIMITS.memoryBytes, input: 'described' })
  const files = [{ path: 'input', bytes: new Uint8Array(1) }]
  const input = encodeProgramInput({ args: ['input'], files, seed: new Uint8Array(8) })
  const [result] = await new ReferenceRunner(executor).of(module, LIMITS).run([input])
  check(result && decodeProgramOutput(result.output).exitCode === OPENED_FILE, 'a task gave a wrong result')
}

/** Runs a task that tries to open a file of this computer, and a socket. */
export async function checkSandbox(executor: Executor, folder: string): Promise<string> {
  const file = join(folder, 'private.txt')
  await writeFile(file, 'not for tasks')
  // WASI resolves a path from the root of the file system.
  const path = file.slice(parse(file).root.length).replaceAll('\\', '/')
  const { module } = await prepareTask(PROBE, { memoryBytes: LIMITS.memoryBytes, input: 'described' })
  const input = (files: ProgramFile[]) => encodeProgramInput({ args: [path], files, seed: new Uint8Array(8) })
  const inputs = [input([{ path, bytes: new Uint8Array(1) }]), input([])]
  const results = await new ReferenceRunner(executor).of(module, LIMITS).run(inputs)
  const [control, exitCode] = results.map(({ output }) => decodeProgramOutput(output).exitCode)
  check(control != null && exitCode != null, 'the task did not finish')
  check(
    control & OPENED_FILE,
    'the task could not open a file that it was given, so its failure proves nothing',
  )
  check(!(exitCode & OPENED_FILE), 'the task opened a file of this computer')
  check(!(exitCode & OPENED_SOCKET), 'the task opened a socket')
  // A hostile requester would omit the conversion, which answers those calls inside the task.
  const direct = await Promise.try(() => new ReferenceRunner(executor).of(PROBE, LIMITS).run(inputs)).catch(
    errorCode,
  )
  check(direct === 'wasm/unknown-import', 'a task may ask the host for files and sockets')
  return 'a task opened only the file that it was given and no socket, and one that asked the host itself was refused'
}

/** Reports the layers that would still hold if a task broke out of its engine. The warden verifies them at each start. */
export function checkContainment(executor: Executor): string {
  const description = executor.describe()
  const layers = listIsolatingLayers(description)
  check(layers.length > 0, 'only the engine keeps tasks from your files. askee doctor says why')
  return `the system keeps tasks from your files (${description.engine}, ${layers.join(', ')}; tier ${description.tier})`
}
