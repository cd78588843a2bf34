import { expect, it } from 'vitest'
import { ByteWriter } from '../src/binary/writer.ts'
import { instrument } from '../src/index.ts'
import { decodeModule } from '../src/module/decode.ts'
import { encodeBodies, extendModule } from '../src/module/extend.ts'
import { planTrampoline } from '../src/resumable/trampoline.ts'
import { call, get, globalGet, globalSet, i32, ModuleBuilder, runInV8, type } from '../src/testing/index.ts'

const [TOP, LIMIT] = [4 << 20, 4096]
const [ADD, SUB, DROP, IF, ELSE, END] = [0x6a, 0x6b, 0x1a, 0x04, 0x05, 0x0b]

/**
 * Builds a task that writes `depth + … + 1`, the number of calls that it made, and its stack pointer. It recurses through a large
 * function and a table. The large function returns 0 once the stack pointer has reached `LIMIT`.
 */
function buildTask(depth: number, moved: 'nothing' | 'entry' | 'all'): Uint8Array {
  const builder = new ModuleBuilder()
  const write = builder.importFunction('askee', 'output_write', [type.i32, type.i32], [])
  builder.memory(64, 64).exportMemory().table(3)
  const pointer = builder.global(type.i32, 'mutable', i32(TOP))
  const calls = builder.global(type.i32, 'mutable', i32(0))
  const count = builder.func([], [], [], [globalGet(calls), i32(1), ADD, globalSet(calls)])
  const large = builder.func([type.i32], [type.i32], [], [])
  const small = builder.func([type.i32], [type.i32], [], [get(0), i32(1), SUB, call(large)])
  builder.elements(1, [small, count])
  const callSlot = (slot: number, params: number[]) => [i32(slot), 0x11, builder.type(params, params), 0]
  const continues = [get(0), i32(0), globalGet(pointer), i32(LIMIT), 0x4b, 0x1b]
  const padding = Array.from({ length: 4000 }, () => [get(0), 0x45, DROP])
  const recurse = [get(0), callSlot(2, []), get(0), callSlot(1, [type.i32]), ADD]
  builder.body(
    large,
    [],
    [i32(0), IF, 0x40, padding, END, continues, IF, type.i32, recurse, ELSE, i32(0), END],
  )
  const words = [[i32(depth), call(large)], globalGet(calls), globalGet(pointer)]
  const stores = words.map((word, at) => [i32(4 * at), word, 0x36, 2, 0])
  const run = builder.func([], [], [], [stores, i32(0), i32(12), call(write)])
  const bytes = builder.exportFunction('run', run).bytes()
  if (moved === 'nothing') return bytes

  const module = decodeModule(bytes)
  const { bodies, ...added } = planTrampoline(module, {
    entries: [large],
    recursive: moved === 'all' ? [small] : [],
    callersEnd: run + 1,
    isTerminal: () => false,
    shallowEnd: TOP - 100_000,
    cycleBytes: 1024,
    deepEntryBytes: 8192,
    limit: LIMIT,
  })
  const code = encodeBodies(module, bodies, new ByteWriter())
  return extendModule(module, { ...added, exports: module.exports, code })
}

function runTask(task: Uint8Array, checkpoints = false) {
  const { bytes } = instrument(task, { checkpoints, sliceFuel: 100_000 })
  const { trap, output, fuel } = runInV8(bytes, { entry: checkpoints ? 'step' : 'run' })
  return { trap, words: [...new Uint32Array(output.slice().buffer)], fuel }
}

it('WSM-11 a trampoline continues a recursion that exceeds the stack budget, also across checkpoints', () => {
  expect(runTask(buildTask(100, 'nothing')).trap).toBe('stack-overflow')
  const task = buildTask(5000, 'all')
  const result = runTask(task)
  expect(result).toMatchObject({ trap: null, words: [(5000 * 5001) / 2, 5000, TOP] })
  expect(runTask(task, true)).toEqual(result)
})

it("WSM-11 nested trampolines reach the program's own limit before the stack budget ends", () => {
  const { trap, words } = runTask(buildTask(5000, 'entry'))
  expect([trap, words[2]]).toEqual([null, TOP])
  expect(words[1]).toBeGreaterThan(400)
  expect(words[1]).toBeLessThan(TOP / 8192)
})
