import { chooseCaseCount } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { isAdmissionError } from '../src/errors.ts'
import { checkAdmissible, instrument, lowerModule } from '../src/index.ts'
import { mutateBytes, Prng, runInV8, WEBASSEMBLY_ENGINE } from '../src/testing/index.ts'
import { compileWat, generateThrowingTask } from './support/exceptions.ts'

/** Runs the module with V8's own exception handling. */
function reference(module: Uint8Array): { output: Uint8Array; trap: string | null } {
  const output: number[] = []
  const output_write = (at: number, length: number): void => {
    output.push(...new Uint8Array((exports.memory as { buffer: ArrayBuffer }).buffer, at, length))
  }
  const { exports } = new WEBASSEMBLY_ENGINE.Instance(new WEBASSEMBLY_ENGINE.Module(module), {
    askee: { output_write },
  })
  try {
    ;(exports.run as () => void)()
    return { output: Uint8Array.from(output), trap: null }
  } catch {
    return { output: Uint8Array.from(output), trap: 'unreachable' }
  }
}

function task(declarations: string, body: string): Uint8Array {
  return compileWat(`(module (import "askee" "output_write" (func $write (param i32 i32))) (memory (export "memory") 1 1)
    ${declarations} (func (export "run") ${body}))`)
}

describe('rewriting unsupported features', () => {
  it.each(['legacy', 'exnref'] as const)(
    'WSM-8 makes %s exceptions behave as they do natively on V8, even when the task is suspended and resumed',
    (encoding) => {
      const traps = new Set<string | null>()
      for (let seed = 0; seed < chooseCaseCount(40, 200); seed++) {
        const module = compileWat(generateThrowingTask(seed, encoding))
        const lowered = lowerModule(module)
        const { output, trap, fuel } = runInV8(instrument(lowered).bytes)
        expect({ output, trap }, `seed ${seed}`).toEqual(reference(module))
        const options = { checkpoints: true, sliceFuel: 1, compactFrom: seed % 2 === 0 ? 0 : Infinity }
        const resumed = runInV8(instrument(lowered, options).bytes, { entry: 'step' })
        expect(resumed, `seed ${seed}`).toMatchObject({ output, trap, fuel })
        traps.add(trap)
      }
      expect(traps).toEqual(new Set([null, 'unreachable']))
    },
  )

  it('WSM-8 rewrites extended constants, null references and typed select as plain WebAssembly', () => {
    const module = task(
      `(global $base i32 (i32.const -16))
       (global $wide i64 (i64.mul (i64.const -3) (i64.sub (i64.const 2) (i64.const 9))))
       (global $none (mut externref) (ref.null extern))
       (table 4 funcref) (elem (i32.add (i32.const 1) (i32.const 2)) $five) (func $five (result i32) (i32.const 5))
       (data (i32.add (global.get $base) (i32.const 19)) "x")`,
      `(i64.store8 (i32.const 0) (global.get $wide))
       (i32.store8 (i32.const 1) (select (result i32) (i32.const 1) (i32.const 2) (ref.is_null (global.get $none))))
       (i32.store8 (i32.const 2) (call_indirect (result i32) (i32.const 3)))
       (call $write (i32.const 0) (i32.const 4))`,
    )
    expect([...runInV8(instrument(lowerModule(module)).bytes).output]).toEqual([21, 1, 5, 120])
  })

  it('WSM-8 traps on a null exception reference, and rejects a reference to an exception with over 32 bits of values', () => {
    const body = '(local exnref) (throw_ref (local.get 0))'
    expect(runInV8(instrument(lowerModule(task('(tag)', body))).bytes).trap).toBe('unreachable')
    expect(() => lowerModule(task('(tag (param i64))', body))).toThrow('more than 32 bits')
  })

  it('WSM-8 either rejects a corrupted module with an admission error or produces a valid one', () => {
    const random = new Prng(1)
    const originals = [
      compileWat(generateThrowingTask(1, 'legacy')),
      compileWat(generateThrowingTask(2, 'exnref')),
    ]
    let admitted = 0
    for (let round = 0; round < chooseCaseCount(1000, 5000); round++) {
      try {
        const lowered = lowerModule(mutateBytes(originals[round % 2] as Uint8Array, random))
        checkAdmissible(lowered)
        expect(WEBASSEMBLY_ENGINE.validate(lowered)).toBe(true)
        admitted++
      } catch (error) {
        if (!isAdmissionError(error)) throw error
      }
    }
    expect(admitted).toBeGreaterThan(0)
  })
})
