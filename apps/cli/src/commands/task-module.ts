import type { PreparedTask, PrepareOptions } from '@askee/wasi'
import { printable, printNote } from '../terminal/output.ts'
import { readModule } from './files.ts'

/**
 * A module that the command line names, as it is signed and sent: with a maximum for its memory, and a program for WASI as a
 * task. Prints its warnings.
 * @throws AskeeError `cli/usage`; `wasm/*` with all reasons, and how to build the module instead
 */
export async function readTask(path: string, options: PrepareOptions): Promise<PreparedTask> {
  const { prepareTask } = await import('@askee/wasi')
  const task = await prepareTask(await readModule(path), options)
  for (const text of task.warnings) printNote(`warning: ${printable(path)}: ${text}`)
  return task
}
