import { digestOf } from '@askee/core'
import { chooseCaseCount } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { INSTRUMENTATION_CACHE_VERSION, instrument, STATE_WORD_COUNT_EXPORT } from '../src/index.ts'
import {
  type Code,
  call,
  type EngineGlobal,
  generateModule,
  get,
  i32,
  ModuleBuilder,
  runInV8,
  set,
  type as t,
  tee,
  WEBASSEMBLY_ENGINE,
} from '../src/testing/index.ts'

const [LOOP, BLOCK, END, BR, BR_IF, DROP, ADD, SUB, EMPTY] = [
  0x03, 0x02, 0x0b, 0x0c, 0x0d, 0x1a, 0x6a, 0x6b, 0x40,
]

/** Builds a task whose `run` has these locals and this body. Function 0 is a helper with an empty loop. */
function task(locals: number[], body: Code): Uint8Array {
  const builder = new ModuleBuilder()
  builder.memory(1, 1).exportMemory().table(2)
  builder.func([], [], [], [LOOP, EMPTY, END])
  builder.exportFunction('run', builder.func([], [], locals, body))
  return builder.bytes()
}

/**
 * Runs a task and returns its result and final memory. If `sliceFuel` is given, the task is suspended and resumed each time it
 * has used that much fuel.
 */
function ending(module: Uint8Array, fuel: bigint, sliceFuel?: number, compactFrom = Infinity) {
  const converted =
    sliceFuel === undefined ? undefined : instrument(module, { checkpoints: true, sliceFuel, compactFrom })
  expect(converted?.withoutCheckpoints).toBeUndefined()
  const { bytes } = converted ?? instrument(module)
  const { memory, ...result } = runInV8(bytes, { entry: converted === undefined ? 'run' : 'step', fuel })
  return { ...result, memory: Buffer.from(memory).toString('base64') }
}

describe('a task that is made resumable', () => {
  it('WSM-7 ends with the same output, trap, fuel, memory and globals wherever it is interrupted', () => {
    const traps = new Set<string | null>()
    for (let seed = 0; seed < chooseCaseCount(100, 1000); seed++) {
      const module = generateModule(seed, { calls: seed % 5 === 0 ? 1_000_000 : 40 })
      const fuel = seed % 3 === 0 ? BigInt(500 + 37 * seed) : 1_000_000n
      const expected = ending(module, fuel)
      traps.add(expected.trap)
      for (const sliceFuel of [1, 50 + seed]) {
        // Every function in two copies, every function compact, and a mixture.
        const compactFrom = [Infinity, 0, 500][(seed + sliceFuel * Math.floor(seed / 3)) % 3]
        expect(ending(module, fuel, sliceFuel, compactFrom), `seed ${seed}`).toEqual(expected)
      }
    }
    expect([...traps]).toEqual(
      expect.arrayContaining([null, 'out-of-fuel', 'stack-overflow', 'memory-out-of-bounds']),
    )
  })

  const digestOfConversions = (optimize: boolean | 'stress'): string => {
    const options = { checkpoints: true, compactFrom: optimize === false ? 500 : Infinity, optimize }
    const converted = [0, 1, 2, 3].map((seed) => instrument(generateModule(seed), options).bytes)
    return digestOf(Buffer.concat(converted)).slice(0, 16)
  }

  // Checkpoints and traces name this module's digest, so they would no longer move between releases.
  it('WSM-7 has exactly the released bytes before it is optimized', () => {
    expect(digestOfConversions(false)).toBe('63607e29440f48cc')
  })

  it('WSM-7 has exactly the bytes recorded for the current INSTRUMENTATION_CACHE_VERSION', () => {
    expect([INSTRUMENTATION_CACHE_VERSION, digestOfConversions('stress')]).toEqual([4, 'fa4ebb64a31afde7'])
  })

  it('WSM-7 reports the same fuel at a trap in a loop, however often it was resumed', () => {
    const load = [0x28, 2, 0]
    const module = task([t.i32], [LOOP, EMPTY, get(0), i32(4), ADD, tee(0), load, DROP, BR, 0, END])
    const expected = ending(module, 10_000_000n)
    expect(expected.trap).toBe('memory-out-of-bounds')
    expect(ending(module, 10_000_000n, 1000)).toEqual(expected)
  })

  it('WSM-7 gives the same result when suspended in a long function that has no loops or calls', () => {
    const module = task([], [i32(0), i32(0), repeat(500, [i32(3), ADD]), 0x36, 2, 0])
    expect(ending(module, 10_000n, 100)).toEqual(ending(module, 10_000n))
  })

  it('WSM-7 saves only its live locals when it suspends at the end of a step', () => {
    const unused = new Array<number>(100).fill(t.i64)
    const countdown = [i32(1_000_000), set(0), LOOP, EMPTY, get(0), i32(1), SUB, tee(0), BR_IF, 0, END]
    const { bytes } = instrument(task([t.i32, ...unused], countdown), { checkpoints: true, sliceFuel: 1000 })
    const { exports } = new WEBASSEMBLY_ENGINE.Instance(new WEBASSEMBLY_ENGINE.Module(bytes), {})
    const [fuel, words] = [exports.askee_fuel, exports[STATE_WORD_COUNT_EXPORT]] as [
      EngineGlobal,
      EngineGlobal,
    ]
    const globalWords = words.value as number
    for (let step = 0; step < 3; step++) {
      fuel.value = 1_000_000n
      expect((exports.step as () => number)()).toBe(1)
      expect(Number(1_000_000n - (fuel.value as bigint))).toBeGreaterThan(1000)
      expect(Number(1_000_000n - (fuel.value as bigint))).toBeLessThan(1010)
      // A header for the entry and one for run, and the counter.
      expect((words.value as number) - globalWords).toBe(3)
    }
  })

  it('WSM-7 is left unconverted, with a reason, if it modifies its table', () => {
    const module = task([], [i32(0), i32(1), i32(1), 0xfc, 14, 0, 0])
    const { bytes, withoutCheckpoints } = instrument(module, { checkpoints: true })
    expect(withoutCheckpoints).toContain('table.copy')
    expect(bytes).toEqual(instrument(module).bytes)
  })

  it.each<[string, () => Uint8Array]>([
    [
      'operands across calls',
      () => task([], [repeat(20_000, i32(0)), repeat(20_000, call(0)), repeat(20_000, DROP)]),
    ],
    [
      'live locals across calls',
      () =>
        task(repeat(9000, t.i32), [repeat(20_000, call(0)), repeat(9000, 0).map((_, at) => [get(at), DROP])]),
    ],
    ['locals and blocks', () => task(repeat(9000, t.i32), [call(0), repeat(200_000, [BLOCK, EMPTY, END])])],
  ])('WSM-7 is left unconverted if it has too many %s', (_, make) => {
    expect(instrument(make(), { checkpoints: true }).withoutCheckpoints).toContain('too many')
  })
})

function repeat<T>(count: number, value: T): T[] {
  return new Array<T>(count).fill(value)
}
