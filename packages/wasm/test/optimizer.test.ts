import { digestOf } from '@askee/core'
import { chooseCaseCount } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { instrument, referenceDigestOf } from '../src/index.ts'
import { withCustomSectionRecord } from '../src/module/custom-sections.ts'
import { generateModule } from '../src/testing/index.ts'
import { compileWat } from './support/exceptions.ts'
import { traceGeneratedTask, traceSteps } from './support/steps.ts'

function convert(functions: string, sliceFuel: number): { optimized: Uint8Array; reference: Uint8Array } {
  const module = compileWat(`(module (memory (export "memory") 1 1) ${functions})`)
  const options = { checkpoints: true, sliceFuel }
  return {
    optimized: instrument(module, options).bytes,
    reference: instrument(module, { ...options, optimize: false }).bytes,
  }
}

const times = (count: number, text: (index: number) => string): string =>
  Array.from({ length: count }, (_, index) => text(index)).join(' ')

describe('an optimized task', () => {
  it('WSM-7 has the state of the reference module after every step, and its result', () => {
    for (let seed = 0; seed < chooseCaseCount(100, 300); seed++) {
      const expected = traceGeneratedTask(seed, false)
      expect(traceGeneratedTask(seed, true), `seed ${seed}`).toBe(expected)
      expect(traceGeneratedTask(seed, 'stress'), `seed ${seed}, stress`).toBe(expected)
    }
  })

  it('WSM-7 is identified by the digest of its reference module, whatever custom sections the task has', () => {
    const module = withCustomSectionRecord(generateModule(1), 'askee.reference', new Uint8Array(31))
    const reference = instrument(module, { checkpoints: true, optimize: false }).bytes
    expect(referenceDigestOf(instrument(module, { checkpoints: true }).bytes)).toBe(digestOf(reference))
    expect(referenceDigestOf(reference)).toBe(digestOf(reference))
  })

  it('WSM-7 stays small with many locals live across many calls, and recurses until the same overflow', () => {
    const { optimized, reference } = convert(
      `(func $wait (loop))
      (func $run (export "run") (local ${times(150, () => 'i64')})
        ${times(150, (at) => `(local.set ${at} (i64.add (i64.load (i32.const 0)) (i64.const ${at})))`)}
        (i64.store (i32.const 0) (local.get 1)) ${times(200, () => '(call $wait)')} (call $run)
        ${times(150, (at) => `(i64.store (i32.const 8) (local.get ${at}))`)})`,
      5000,
    )
    expect(optimized.length).toBeLessThan(reference.length / 8)
    expect(traceSteps(reference, 10_000_000n)).toContain('stack-overflow')
    expect(traceSteps(optimized, 10_000_000n)).toBe(traceSteps(reference, 10_000_000n))
  })

  it.for(['f32.eq', 'f32.ne', 'f64.eq', 'f64.ne'])('WSM-1 takes both sides of a NaN test with %s', (test) => {
    const type = test.slice(0, 3)
    const { optimized, reference } = convert(
      `(func $count (loop) (i32.store (i32.const 0) (i32.add (i32.load (i32.const 0)) (i32.const 1))))
      (func (export "run") (local i32 ${type})
        (loop
          (local.set 1 (${type}.sqrt (${type}.convert_i32_s (i32.sub (local.get 0) (i32.const 3)))))
          (block (br_if 0 (${test} (local.get 1) (local.get 1))) (call $count))
          (br_if 0 (i32.lt_u (local.tee 0 (i32.add (local.get 0) (i32.const 1))) (i32.const 20)))))`,
      100,
    )
    expect(traceSteps(optimized, 10_000n)).toBe(traceSteps(reference, 10_000n))
  })

  it('WSM-1 canonicalizes a chain of arithmetic once, where it is stored', () => {
    const { optimized, reference } = convert(
      `(func (export "run") (local f64)
        ${times(20, () => '(local.set 0 (f64.div (local.get 0) (local.get 0)))')}
        (f64.store (i32.const 0) (local.get 0)))`,
      1000,
    )
    const nanConstants = (bytes: Uint8Array) =>
      Buffer.from(bytes).toString('hex').split('44000000000000f87f').length - 1
    expect([nanConstants(reference), nanConstants(optimized)]).toEqual([20, 1])
    expect(traceSteps(optimized, 1000n)).toBe(traceSteps(reference, 1000n))
  })
})
