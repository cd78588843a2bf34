import { describe, expect, it } from 'vitest'
import { ADMISSION_LIMITS, checkAdmissible, withMergedDataSegments } from '../src/index.ts'
import { type EngineMemory, ModuleBuilder, WEBASSEMBLY_ENGINE } from '../src/testing/index.ts'

const EXCESS = 10
/** Size in bytes of the gaps between the first `EXCESS + 1` data segments. The gaps between later segments are wider. */
const NARROW = 8

/** Builds a task with more data segments than admission allows. The callback `more` can add to the module. */
function scattered(more: (builder: ModuleBuilder, next: number) => unknown = () => {}): Uint8Array {
  const builder = new ModuleBuilder().memory(20, 20).exportMemory()
  // Go writes one part of its data before another that lies below it.
  builder.data(1_300_000, [1])
  let at = 16
  for (let index = 0; index < ADMISSION_LIMITS.dataSegments + EXCESS - 1; index++) {
    builder.data(at, [index & 0xff, 1])
    at += 2 + (index < EXCESS ? NARROW : NARROW + 1 + (index % 3))
  }
  more(builder, at)
  return builder.exportFunction('run', builder.func([], [], [], [])).bytes()
}

const memoryOf = (bytes: Uint8Array): Uint8Array => {
  const { exports } = new WEBASSEMBLY_ENGINE.Instance(new WEBASSEMBLY_ENGINE.Module(bytes))
  return new Uint8Array((exports.memory as EngineMemory).buffer)
}

describe('merging the many data segments that Go emits', () => {
  it('WSM-2 joins the closest segments without changing the initial memory', () => {
    const bytes = scattered()
    expect(() => checkAdmissible(bytes)).toThrow(expect.objectContaining({ code: 'wasm/too-large' }))
    const joined = withMergedDataSegments(bytes)
    expect(checkAdmissible(joined).entry).toBe('run')
    expect(Buffer.compare(memoryOf(joined), memoryOf(bytes))).toBe(0)
    // The first eleven became one, with the zeros between them and without ten heads of six bytes.
    expect(joined.byteLength - bytes.byteLength).toBeLessThan(EXCESS * NARROW)
    expect(withMergedDataSegments(joined)).toBe(joined)
  })

  it('WSM-2 leaves the module unchanged if its segments overlap, exceed the engine limit, or may be referenced by code', () => {
    const overlapping = scattered((builder) => builder.data(17, [7]))
    const named = scattered((builder) => builder.passiveData([1]))
    const far = scattered((builder, next) => {
      for (let index = ADMISSION_LIMITS.dataSegments; index > 0; index--) builder.data(next, [])
    })
    for (const bytes of [overlapping, named, far]) expect(withMergedDataSegments(bytes)).toBe(bytes)
  })
})
