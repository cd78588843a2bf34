import { readFile } from 'node:fs/promises'
import { AskeeError } from '@askee/core'
import {
  findExposedStackTop,
  linkLibrary,
  withMemorySize,
  withMergedDataSegments,
  withoutCustomSections,
  withRelocatedStack,
  withSnapshotEntry,
  withVariableHooks,
} from '@askee/wasm'

export const WASI_IMPORT_MODULE_NAME = 'wasi_snapshot_preview1'
/** The imports that a program gets as functions that always fail. The default Python runtime would call its host's tools. */
export const STUBBED_IMPORTS: readonly string[] = ['host.call']
const PAGE_BYTES = 65_536
/** 8 MiB, the default stack size on Linux. Must match assembly/memory.ts. */
const STACK_PAGES = 128
/** A program's stack is enlarged to `STACK_PAGES` only if that takes at most a quarter of the task's memory. */
const STACK_DIVISOR = 4
/** A function without calls may use this much below the stack pointer, without setting it. */
const RED_ZONE_BYTES = 128
/** The default initial memory of Python: the lowest limit that the window offers to a volunteer. */
const PYTHON_INITIAL_BYTES = 128 * 1024 * 1024

/**
 * How a WASI program exchanges data with its task.
 * - `plain`: the task's input is the program's stdin, and the task's output is the program's stdout
 * - `described`: the input also carries arguments, environment and files, and the output also carries files and the exit code
 *   (see `encodeProgramInput` and `decodeProgramOutput`)
 */
export type InputFormat = 'plain' | 'described'

/** `shared` mounts shared files. */
type AdapterBuild = 'basic' | 'shared'

/**
 * Links the WASI adapter into a program. If the program's stack could overwrite its data, an overflow then traps.
 *
 * @param input `observed` is `described` with a report
 * @throws AskeeError `wasm/*`; `wasi/not-built`
 */
export async function linkAdapter(
  program: Uint8Array,
  memoryBytes: number,
  input: InputFormat | 'observed',
  build: AdapterBuild,
  initialBytes?: number,
): Promise<Uint8Array> {
  const maxPages = Math.floor(memoryBytes / PAGE_BYTES)
  const stackFits = STACK_PAGES <= maxPages / STACK_DIVISOR
  const moved = stackFits ? withRelocatedStack(program, STACK_PAGES) : undefined
  const memory =
    moved === undefined
      ? { size: 'memory_size', grow: 'memory_grow' }
      : { size: 'memory_size_below_stack', grow: 'memory_grow_above_stack' }
  const wrapped = moved ?? withSnapshotEntry(program)
  const isPython = moved === undefined && wrapped !== program
  const hooked = input === 'observed' ? withVariableHooks(wrapped) : wrapped
  const bare = withMergedDataSegments(withoutCustomSections(hooked))
  const top = findExposedStackTop(moved ?? program)
  // A stack that stays in place is only known to have the linker's default size.
  const stackBytes = (moved === undefined ? 1 : STACK_PAGES) * PAGE_BYTES
  return linkLibrary(bare, await loadAdapter(build), {
    provides: WASI_IMPORT_MODULE_NAME,
    start: '_start',
    run: `run_${input}`,
    exit: 'proc_exit',
    stubs: STUBBED_IMPORTS,
    ended: 'ended',
    memory,
    maxPages,
    ...(isPython && { initialPages: countInitialPages(memoryBytes, initialBytes) }),
    guard: 'max_pages',
    stackLimit: top && Math.max(0, top - stackBytes) + RED_ZONE_BYTES,
  })
}

/** Sets the memory of the default Python runtime, which was linked with `initialBytes` 0. */
export function withPythonMemory(linked: Uint8Array, memoryBytes: number, initialBytes?: number): Uint8Array {
  const maxPages = Math.floor(memoryBytes / PAGE_BYTES)
  return withMemorySize(linked, countInitialPages(memoryBytes, initialBytes), maxPages)
}

function countInitialPages(memoryBytes: number, initialBytes: number = PYTHON_INITIAL_BYTES): number {
  return Math.floor(Math.min(initialBytes, memoryBytes / 2) / PAGE_BYTES)
}

async function loadAdapter(build: AdapterBuild): Promise<Uint8Array> {
  const url = {
    basic: new URL('../build/adapter.wasm', import.meta.url),
    shared: new URL('../build/adapter-shared.wasm', import.meta.url),
  }[build]
  try {
    return new Uint8Array(await readFile(url))
  } catch (cause) {
    const message = 'the adapter for WASI is missing: run npm run build'
    throw new AskeeError('wasi/not-built', message, {}, { cause })
  }
}
