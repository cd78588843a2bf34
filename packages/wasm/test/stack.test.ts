import { expect, it } from 'vitest'
import { withRelocatedStack } from '../src/index.ts'
import { type EngineMemory, i32, ModuleBuilder, type, WEBASSEMBLY_ENGINE } from '../src/testing/index.ts'

const PAGE = 65_536

/** Builds a module as a linker would, with a stack pointer at `top`, one data byte, and a function with a 16-byte stack frame. */
function linked(top: number, dataAt: number, subtract = 0x6b): Uint8Array {
  const builder = new ModuleBuilder().memory(9, null).exportMemory().data(dataAt, [7])
  builder.exportGlobal('stack', builder.global(type.i32, 'mutable', i32(top)))
  builder.global(type.i32, 'constant', i32(5))
  // Indices as linkers write them, in five bytes.
  const zero = [0x80, 0x80, 0x80, 0x80, 0]
  builder.func([], [], [type.i32], [0x23, ...zero, i32(16), subtract, 0x22, 0, 0x24, ...zero])
  return builder.bytes()
}

it('WSM-6 WSM-2 a stack that could overwrite data is moved above the initial memory', () => {
  const moved = withRelocatedStack(linked(PAGE + 2048, 1024), 10)
  const { exports } = new WEBASSEMBLY_ENGINE.Instance(new WEBASSEMBLY_ENGINE.Module(moved as Uint8Array))
  expect((exports.memory as EngineMemory).buffer.byteLength).toBe(19 * PAGE)
  expect(exports.stack).toMatchObject({ value: 19 * PAGE })
})

it('WSM-6 WSM-2 a stack is not moved if it lies below the data, or cannot be located', () => {
  const others = [linked(PAGE, PAGE), linked(PAGE + 2048, 1024, 0x6a)]
  expect(others.map((program) => withRelocatedStack(program, 7))).toEqual([undefined, undefined])
})
