import { digestOf } from '@askee/core'
import { GIB } from '@askee/core/units'
import type { PreparedTask, PrepareOptions } from '@askee/wasi'
import type { instrument } from '@askee/wasm'
import type { Emit } from '../events.ts'
import { OMITTED_PACKAGE_EXIT_CODE } from '../python/archive.ts'
import { usesSmallRuntime } from '../python/packages.ts'
import { isDefaultRuntime } from '../python/runtime.ts'
import {
  convertModuleWithCache,
  convertWithCache,
  digestOfModule,
  FOR_THIS_MACHINE,
  LARGE_MODULE_THRESHOLD_BYTES,
  moduleDigests,
} from './converted.ts'
import { readModule } from './read.ts'

interface ModuleOptions extends PrepareOptions {
  /** The packages of the default Python runtime that the tasks are not expected to import. */
  readonly omitted?: readonly string[] | undefined
}

/**
 * Reads a module that the user names, and prepares it with {@link prepareModule}.
 * @throws AskeeError `cli/usage`, `wasm/*`
 */
export async function readAndPrepareModule(
  path: string,
  options: ModuleOptions,
  emit: Emit,
): Promise<PreparedTask> {
  if (isDefaultRuntime(path)) return preparePython(path, () => readModule(path), options, emit)
  return prepareModule(path, await readModule(path), options, emit)
}

/**
 * Checks and instruments a compiled module, and returns the task that is signed and sent.
 * @throws AskeeError `wasm/*` with every reason for the rejection, and advice on building the module
 */
export async function prepareModule(
  path: string,
  module: Uint8Array,
  { omitted, ...options }: ModuleOptions,
  emit: Emit,
): Promise<PreparedTask> {
  if (isDefaultRuntime(path)) return preparePython(path, async () => module, { ...options, omitted }, emit)
  const { prepareTask } = await import('@askee/wasi')
  const convert = async () => {
    const task = await prepareTask(module, options)
    return { task, digest: digestOfModule(task.module) }
  }
  const { task, digest } = await convertModuleWithCache(module, options, 'as a task', convert, emit)
  moduleDigests.set(task.module, digest)
  return task
}

/** Links each form of the default Python runtime only once, for all memory sizes. Only then is the runtime read. */
async function preparePython(
  path: string,
  read: () => Promise<Uint8Array>,
  { omitted = [], ...options }: ModuleOptions,
  emit: Emit,
): Promise<PreparedTask> {
  const { prepareTask, resizePythonTask } = await import('@askee/wasi')
  const unsized = { ...options, memoryBytes: 2 * GIB, initialMemoryBytes: 0, isKnownAdmissible: true }
  const isSmall = usesSmallRuntime(omitted)
  const link = async (): Promise<PreparedTask> => {
    const module = await read()
    if (!isSmall) return prepareTask(module, unsized)
    const { withoutLargePackages } = await import('@askee/wasm')
    const task = await prepareTask(withoutLargePackages(module, OMITTED_PACKAGE_EXIT_CODE), unsized)
    // Task keys cover `source`, and both forms give the same results.
    return { ...task, source: digestOf(module) }
  }
  // Callers list their options in any order.
  const key = [isSmall, Object.entries(unsized).sort()]
  return resizePythonTask(await convertWithCache(path, key, 'as a task', link, emit), options)
}

/** Adds the sandbox's metering to a task's module, for a run on this machine. */
export async function instrumentForThisMachine(
  module: Uint8Array,
  options: { readonly maxMemoryBytes: number; readonly checkpoints: boolean },
  emit: Emit,
): Promise<ReturnType<typeof instrument>> {
  const wasm = await import('@askee/wasm')
  let fresh: ReturnType<typeof instrument> | undefined
  const convert = (): ReturnType<typeof instrument> => {
    fresh = wasm.instrument(module, options)
    return fresh
  }
  if (options.checkpoints || module.byteLength < LARGE_MODULE_THRESHOLD_BYTES)
    return convertModuleWithCache(module, options, FOR_THIS_MACHINE, convert, emit)
  // One entry serves all memory sizes.
  const key = wasm.meteringKeyOf(module)
  const { bytes } = await convertWithCache(key, {}, FOR_THIS_MACHINE, convert, emit)
  return fresh ?? wasm.reuseMeteredCode(bytes, module, options.maxMemoryBytes)
}
