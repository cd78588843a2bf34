import { digestOf } from '@askee/core'
import { expect, it } from 'vitest'
import { withSections } from '../src/binary/sections.ts'
import { ByteWriter } from '../src/binary/writer.ts'
import {
  instrument,
  instrumentInThread,
  isQuickToDecode,
  meteringKeyOf,
  referenceDigestOf,
  reuseConvertedCode,
  reuseMeteredCode,
} from '../src/index.ts'
import { PAGE_BYTES, SECTION_ID } from '../src/module/model.ts'
import {
  buildLargeTask,
  generateModule,
  i32,
  ModuleBuilder,
  mutateBytes,
  Prng,
  type,
} from '../src/testing/index.ts'

const maxMemoryBytes = 2 ** 30

function withMemory(bytes: Uint8Array, min: number, max: number): Uint8Array {
  const memory = new ByteWriter().u32(1).u8(1).u32(min).u32(max).view()
  return withSections(bytes, new Map([[SECTION_ID.memory, memory]]))
}

/** Returns a digest of the result, or the error's code. */
function attempt(action: () => string): string {
  try {
    return action()
  } catch (error) {
    return (error as { code: string }).code
  }
}

it.each(['run', 'step'] as const)('M-35 reused code gives the bytes of a new pass, with %s', (entry) => {
  for (let seed = 1; seed <= 40; seed++) {
    const first = generateModule(seed, { entry, forOptimizer: seed % 2 === 0 })
    const second = withMemory(first, 1 + seed, 1000 * seed)
    expect(meteringKeyOf(second)).toBe(meteringKeyOf(first))
    const options = { maxMemoryBytes, runtimeFrom: 0 }
    const reused = reuseMeteredCode(instrument(first, options).bytes, second, maxMemoryBytes)
    const fresh = instrument(second, options)
    expect([digestOf(reused.bytes), reused.admission]).toEqual([digestOf(fresh.bytes), fresh.admission])
  }
})

it('M-35 reused code with checkpoints gives the bytes of a new pass, and names the same reference module', () => {
  for (let seed = 1; seed <= 40; seed++) {
    const first = generateModule(seed, { entry: 'run', forOptimizer: seed % 2 === 0 })
    const second = withMemory(first, 1 + seed, 1000 * seed)
    const options = { maxMemoryBytes, runtimeFrom: 0, checkpoints: true, compactFrom: 10 * seed }
    const { bytes, record } = instrument(first, { ...options, keepsRecord: true })
    // Without a margin, a longer result does not fit into the buffer.
    const margin = seed % 3 === 0 ? 0 : 64
    const scratch = new Uint8Array(margin + bytes.byteLength)
    scratch.set(bytes, margin)
    const converted = { bytes: scratch.subarray(margin), record: record! }
    const reused = reuseConvertedCode(converted, second, maxMemoryBytes, scratch)!.bytes
    expect(digestOf(reused)).toBe(digestOf(instrument(second, options).bytes))
    expect(referenceDigestOf(reused)).toBe(
      digestOf(instrument(second, { ...options, optimize: false }).bytes),
    )
    if (margin > 0) expect(reused.buffer).toBe(scratch.buffer)
  }
})

it('M-35 a conversion that optimizes the wrapper of memory.grow has no record', () => {
  const options = { checkpoints: true, keepsRecord: true }
  expect(instrument(generateModule(1, { entry: 'run' }), options).record).toBeUndefined()
})

it('M-35 the process that converts a large module returns its record', async () => {
  const [task, options] = [buildLargeTask(), { checkpoints: true, keepsRecord: true, compactFrom: 1 }]
  const digests = ({ bytes, record }: ReturnType<typeof instrument>) => [digestOf(bytes), digestOf(record!)]
  expect(digests(await instrumentInThread(task, options))).toEqual(digests(instrument(task, options)))
}, 60_000)

it('M-35 a changed module has another key, or is metered or refused as by a new pass', () => {
  let shared = 0
  for (let seed = 1; seed <= 20; seed++) {
    const [first, random] = [generateModule(seed), new Prng(seed)]
    const [key, metered] = [meteringKeyOf(first), instrument(first).bytes]
    for (let round = 0; round < 200; round++) {
      const second = mutateBytes(first, random)
      if (attempt(() => meteringKeyOf(second)) !== key) continue
      shared++
      const reused = attempt(() => digestOf(reuseMeteredCode(metered, second, maxMemoryBytes).bytes))
      expect(reused).toBe(attempt(() => digestOf(instrument(second, { maxMemoryBytes }).bytes)))
    }
  }
  expect(shared).toBeGreaterThan(10)
})

it('M-35 the key covers the type and mutability of a global, but not its value', () => {
  const keyWith = (...global: Parameters<ModuleBuilder['global']>): string => {
    const builder = new ModuleBuilder()
    builder.global(...global)
    return meteringKeyOf(builder.bytes())
  }
  const key = keyWith(type.i32, 'mutable', i32(1))
  expect(keyWith(type.i32, 'mutable', i32(1000))).toBe(key)
  expect(keyWith(type.i32, 'constant', i32(1))).not.toBe(key)
  expect(keyWith(type.i64, 'mutable', [0x42, 1])).not.toBe(key)
})

it('M-35 a memory that is too large to reset changes the key', () => {
  const keyWith = (min: number): string => meteringKeyOf(buildLargeTask({ min, max: 8192 }))
  expect(keyWith(4096)).toBe(keyWith(300))
  expect(keyWith(4097)).not.toBe(keyWith(300))
})

it('M-35 reused code does not exempt a module from the memory limit', () => {
  const task = generateModule(1)
  const reuse = () => reuseMeteredCode(instrument(task).bytes, withMemory(task, 9, 9), 8 * PAGE_BYTES)
  expect(reuse).toThrow(expect.objectContaining({ code: 'wasm/memory-limit' }))
})

it('M-35 only code and data may be large in a module that is quick to decode', () => {
  const task = buildLargeTask()
  const elements = new Map([[SECTION_ID.element, new Uint8Array(5 * 2 ** 20)]])
  expect([isQuickToDecode(task), isQuickToDecode(withSections(task, elements))]).toEqual([true, false])
})
