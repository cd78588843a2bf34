import { escapeTerminalText } from '@askee/core/text'
import type { PreparedTask, PrepareOptions } from '@askee/wasi'
import type { instrument } from '@askee/wasm'
import { type Emit, warning } from '../events.ts'
import { isDefaultRuntime } from '../python/runtime.ts'
import { convertModuleWithCache, digestOfModule, moduleDigests } from './converted.ts'
import { readModule } from './read.ts'

/**
 * Reads a module that the user names, and prepares it with {@link prepareModule}.
 * @throws AskeeError `cli/usage`, `wasm/*`
 */
export async function readAndPrepareModule(
  path: string,
  options: PrepareOptions,
  emit: Emit,
): Promise<PreparedTask> {
  return prepareModule(path, await readModule(path), options, emit)
}

/**
 * Checks and instruments a compiled module, emits its warnings, and returns the task that is signed and sent.
 * @throws AskeeError `wasm/*` with every reason for the rejection, and advice on building the module
 */
export async function prepareModule(
  path: string,
  module: Uint8Array,
  options: PrepareOptions,
  emit: Emit,
): Promise<PreparedTask> {
  const { prepareTask } = await import('@askee/wasi')
  const isPinned = isDefaultRuntime(path)
  const convert = async () => {
    const task = await prepareTask(module, { ...options, isKnownAdmissible: isPinned })
    return { task, digest: digestOfModule(task.module) }
  }
  const identity = isPinned ? path : undefined
  const { task, digest } = await convertModuleWithCache(module, options, 'as a task', convert, emit, identity)
  moduleDigests.set(task.module, digest)
  for (const text of task.warnings) emit(warning('module', `${escapeTerminalText(path)}: ${text}`))
  return task
}

/** Adds the sandbox's metering to a task's module, for a run on this machine. */
export async function instrumentForThisMachine(
  module: Uint8Array,
  options: { readonly maxMemoryBytes: number; readonly checkpoints: boolean },
  emit: Emit,
): Promise<ReturnType<typeof instrument>> {
  const wasm = await import('@askee/wasm')
  return convertModuleWithCache(
    module,
    options,
    'for this machine',
    () => wasm.instrument(module, options),
    emit,
  )
}
