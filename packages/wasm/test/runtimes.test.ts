import { crc32 } from 'node:zlib'
import { chooseCaseCount } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { instrument, RESET_EXPORT, referenceDigestOf, surveyModule } from '../src/index.ts'
import { generateModule, runInV8 } from '../src/testing/index.ts'
import { compileWat } from './support/exceptions.ts'

const AS_RUNTIME = { runtimeFrom: 0 }

function buildTask(code: string, pages = 1): Uint8Array {
  return compileWat(`(module (memory (export "memory") ${pages} ${pages}) (table 2 funcref) (data $text "a")
    (func (export "run") (local $sum v128) (local $i i32) ${code}))`)
}

function describeRun(module: Uint8Array, limit: bigint): string {
  const { output, trap, fuel, memory } = runInV8(module, { fuel: limit })
  return `${crc32(output)} ${crc32(memory)} ${trap} ${fuel}`
}

describe('a language runtime', () => {
  it.each([
    ['changes nothing', '', 1, true],
    ['changes its table', '(table.copy (i32.const 0) (i32.const 1) (i32.const 1))', 1, false],
    ['drops a segment', '(data.drop $text)', 1, false],
    ['starts with over 256 MiB', '', 4097, false],
  ])(
    'SBX-1 is admitted, and resettable only if that is safe and cheap: it %s',
    (_, code, pages, expected) => {
      for (const checkpoints of [false, true]) {
        const { bytes } = instrument(buildTask(code, pages), { ...AS_RUNTIME, checkpoints })
        expect(surveyModule(bytes).exports.includes(RESET_EXPORT)).toBe(expected)
      }
    },
  )

  it('WSM-7 keeps the digest that its checkpoints name', () => {
    const digestWith = (options: object) =>
      referenceDigestOf(instrument(buildTask(''), { ...options, checkpoints: true }).bytes)
    expect(digestWith(AS_RUNTIME)).toBe(digestWith({ optimize: false }))
  })

  it('WSM-1 canonicalizes the sum of a vector kernel once, where it is stored', () => {
    const task =
      buildTask(`(loop ${'(local.set $sum (f64x2.div (local.get $sum) (local.get $sum)))'.repeat(9)}
      (br_if 0 (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 1))) (i32.const 5))))
      (v128.store (i32.const 0) (local.get $sum))`)
    const [plain, fast] = [instrument(task).bytes, instrument(task, AS_RUNTIME).bytes]
    const nanConstants = (bytes: Uint8Array) =>
      Buffer.from(bytes).toString('hex').split('fd0c000000000000f87f').length - 1
    expect([plain, fast].map(nanConstants)).toEqual([9, 1])
    for (const fuel of [200n, 10_000n]) expect(describeRun(fast, fuel)).toBe(describeRun(plain, fuel))
  })

  it('WSM-1 has the same output, memory, trap and fuel with optimized kernels', () => {
    for (let seed = 0, left = chooseCaseCount(10, 300); left > 0; seed++) {
      expect(seed, 'too few modules have kernels').toBeLessThan(30_000)
      const task = generateModule(seed, { forOptimizer: true })
      const { bytes } = instrument(task, AS_RUNTIME)
      if (!Buffer.from(bytes).includes('branch_hint')) continue
      left--
      for (const fuel of [2000n, 100_000n])
        expect(describeRun(bytes, fuel), `seed ${seed}`).toBe(describeRun(instrument(task).bytes, fuel))
    }
  })
})
