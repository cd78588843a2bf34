import { utf8 } from '@askee/core'
import { instrument, withSnapshotEntry } from '@askee/wasm'
import { get, i32, ModuleBuilder, runInV8, type } from '@askee/wasm/testing'
import { describe, expect, it } from 'vitest'
import { decodeProgramOutput, encodeProgramInput, prepareTask, resizePythonTask } from '../src/index.ts'

const PAGE = 65_536
const STACK_TOP = 256 * PAGE
const [LOAD_BYTE, STORE_BYTE] = [
  [0x2d, 0, 0],
  [0x3a, 0, 0],
]

/** An interpreter that stores the first byte of the source text in a new page, and exits with the first byte of its last page. */
function interpreter(stackTop = STACK_TOP): Uint8Array {
  const builder = new ModuleBuilder()
  const { i32: int, i64: long } = type
  const calls = {
    path_open: [int, int, int, int, int, long, long, int, int],
    fd_read: [int, int, int, int],
    fd_write: [int, int, int, int],
    fd_close: [int],
    proc_exit: [int],
  }
  for (const [name, params] of Object.entries(calls))
    builder.importFunction('wasi_snapshot_preview1', name, params, name === 'proc_exit' ? [] : [int])
  builder.memory(257, null).exportMemory().data(STACK_TOP, [1]).global(int, 'mutable', i32(stackTop))
  const evaluate = builder.func(
    [int],
    [],
    [],
    [i32(1), 0x40, 0, i32(PAGE), 0x6c, get(0), LOAD_BYTE, STORE_BYTE],
  )
  const run = builder.func([], [int], [], [0x3f, 0, i32(1), 0x6b, i32(PAGE), 0x6c, LOAD_BYTE])
  const names = [4, ...utf8('name'), 1, 14, 1, evaluate, 11, ...utf8('run_private')]
  const module = builder.exportFunction('run', run).exportFunction('turn', run).bytes()
  return Uint8Array.of(...module, 0, names.length, ...names)
}

async function run(path: string, bytes: Uint8Array, maxPages = 300) {
  const memoryBytes = maxPages * PAGE
  const { module } = await prepareTask(interpreter(), { memoryBytes, input: 'described' })
  const [stdin, seed] = [new Uint8Array(), new Uint8Array(8)]
  const input = encodeProgramInput({ args: ['python'], env: {}, stdin, seed, files: [{ path, bytes }] })
  const task = instrument(module, { maxMemoryBytes: memoryBytes }).bytes
  const { output, memory } = runInV8(task, { input, outputBytes: 4 * PAGE })
  return { ...decodeProgramOutput(output), pages: memory.length / PAGE }
}

function snapshot(pages: number): Uint8Array {
  const words = new Uint32Array(PAGE / 4 + 1).fill(42, -1)
  words.set([pages, 1, STACK_TOP + pages * PAGE, 4])
  return new Uint8Array(words.buffer)
}

describe('the Python runtime', () => {
  it('WSM-8 saves its memory before and after the source text to preload', async () => {
    const { files } = await run('.askee-preload', Uint8Array.of(7))
    const saved = files.map(({ path, bytes }) => [path, bytes.length / PAGE, bytes.at(-PAGE)])
    expect(saved.sort()).toEqual([
      ['.askee-after', 2, 7],
      ['.askee-before', 1, 1],
    ])
  })

  it.each([
    ['starts from a snapshot', '.askee/snapshot', 2, 42],
    ['starts as usual without a snapshot', 'other', 2, 1],
    ['ignores a snapshot above the memory limit', '.askee/snapshot', 100, 1],
  ])('WSM-8 %s', async (_, path, pages, exitCode) => {
    expect(await run(path, snapshot(pages))).toMatchObject({ exitCode })
  })

  it('WSM-8 starts with 128 MiB or half of its limit, and does not grow while that lasts', async () => {
    expect(await run('.askee/snapshot', snapshot(100), 1000)).toMatchObject({ exitCode: 42, pages: 500 })
    expect(await run('.askee/snapshot', snapshot(100), 32_768)).toMatchObject({ exitCode: 42, pages: 2048 })
    const options = { memoryBytes: 32_768 * PAGE, initialMemoryBytes: 4096 * PAGE }
    expect((await prepareTask(interpreter(), options)).admission.memory?.min).toBe(4096)
  })

  it('WSM-8 gets another memory size without a second link', async () => {
    const unsized = await prepareTask(interpreter(), { memoryBytes: 32_768 * PAGE, initialMemoryBytes: 0 })
    for (const pages of [300, 1000, 8192, 65_536]) {
      const size = { memoryBytes: pages * PAGE, initialMemoryBytes: 4096 * PAGE }
      expect(resizePythonTask(unsized, size)).toEqual(await prepareTask(interpreter(), size))
    }
    expect(() => resizePythonTask(unsized, { memoryBytes: PAGE })).toThrow('--memory-mb')
  })

  it('WSM-8 grows beyond its spare memory, up to its limit', async () => {
    expect(await run('.askee/snapshot', snapshot(735), 1000)).toMatchObject({ exitCode: 42 })
    expect(await run('.askee/snapshot', snapshot(744), 1000)).toMatchObject({ exitCode: 1, pages: 500 })
  })

  it('WSM-8 is not changed if its memory has another layout', () => {
    const other = interpreter(PAGE)
    expect(withSnapshotEntry(other)).toBe(other)
  })
})
