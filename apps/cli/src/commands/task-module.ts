import type { PreparedTask, PrepareOptions } from '@askee/wasi'
import { escapeTerminalText, printNote } from '../terminal/output.ts'
import { convertModuleWithCache } from '../toolchain/converted.ts'
import { readModule } from './files.ts'

/**
 * Reads a module that the command line names, and prepares it with {@link prepareModule}.
 * @throws AskeeError `cli/usage`, `wasm/*`
 */
export async function readAndPrepareModule(path: string, options: PrepareOptions): Promise<PreparedTask> {
  return prepareModule(path, await readModule(path), options)
}

/**
 * Checks and instruments a compiled module, prints its warnings, and returns the task that is signed and sent.
 * @throws AskeeError `wasm/*` with every reason for the rejection, and advice on building the module
 */
export async function prepareModule(
  path: string,
  module: Uint8Array,
  options: PrepareOptions,
): Promise<PreparedTask> {
  const { prepareTask } = await import('@askee/wasi')
  const task = await convertModuleWithCache(module, options, 'as a task', () => prepareTask(module, options))
  for (const text of task.warnings) printNote(`warning: ${escapeTerminalText(path)}: ${text}`)
  return task
}
