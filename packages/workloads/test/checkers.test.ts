import { fromUtf8, utf8 } from '@askee/core'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { loadModule } from '../src/index.ts'
import { InputWriter } from '../src/wire.ts'
import { runModule, runModuleBytes } from './host.ts'

const PRIME = 2n ** 31n - 1n

/** Runs a checker on an answer and returns its verdict. */
async function verdict(checker: string, input: Uint8Array, answer: Uint8Array): Promise<string> {
  const asked = new InputWriter().u32(input.byteLength).bytes(input).bytes(answer).finish()
  return fromUtf8(runModuleBytes(await loadModule(checker), asked).output)
}

function matrixInput(rows: number, values: readonly number[]): Uint8Array {
  const out = new InputWriter().u32(rows)
  for (const value of values) out.u32(value)
  return out.finish()
}

describe('matrix product', () => {
  const matrices = fc.integer({ min: 1, max: 6 }).chain((rows) => {
    const value = fc.integer({ min: 0, max: Number(PRIME) - 1 })
    return fc.record({
      rows: fc.constant(rows),
      values: fc.array(value, { minLength: 2 * rows * rows, maxLength: 2 * rows * rows }),
    })
  })

  it('CMP-7 the checker accepts only the correct matrix product in canonical form', async () => {
    await fc.assert(
      fc.property(matrices, fc.nat(), fc.integer({ min: 1 }), async ({ rows, values }, at, by) => {
        const input = matrixInput(rows, values)
        const { output } = await runModule('matrix-product', input)
        const expected = Array.from({ length: rows * rows }, (_, i) => {
          const [row, column] = [Math.floor(i / rows), i % rows]
          let sum = 0n
          for (let k = 0; k < rows; k++)
            sum += BigInt(values[row * rows + k]!) * BigInt(values[rows * rows + k * rows + column]!)
          return Number(sum % PRIME)
        })
        expect(output).toEqual(matrixInput(0, expected).slice(4))
        expect(await verdict('check-matrix-product', input, output)).toBe('right')
        const changed = expected.with(
          at % expected.length,
          (expected[at % expected.length]! + by) % Number(PRIME),
        )
        const isSame = changed.every((value, i) => value === expected[i])
        const result = await verdict('check-matrix-product', input, matrixInput(0, changed).slice(4))
        expect(result).toBe(isSame ? 'right' : 'wrong')
        const otherForm = expected.with(0, expected[0]! + Number(PRIME))
        expect(await verdict('check-matrix-product', input, matrixInput(0, otherForm).slice(4))).toBe('wrong')
        expect(await verdict('check-matrix-product', input, output.slice(1))).toBe('wrong')
      }),
      { numRuns: 30 },
    )
  })
})

describe('factoring', () => {
  const factor = async (number: bigint): Promise<bigint> => {
    const { output } = await runModule('split', utf8(`${number}\n`))
    return BigInt(fromUtf8(output))
  }

  it('CMP-7 finds a factor of composite numbers of up to 119 bits', async () => {
    expect(await factor(549_755_813_881n * 1_208_925_819_614_629_174_706_189n)).toBe(549_755_813_881n)
    const few = fc.bigInt({ min: 2n, max: 2n ** 28n })
    await fc.assert(
      fc.property(few, fc.oneof(few, fc.bigInt({ min: 2n, max: 2n ** 91n })), async (one, other) => {
        const found = await factor(one * other)
        expect([found > 1n && found < one * other, (one * other) % found]).toEqual([true, 0n])
        expect(await factor(one * one)).toBeLessThan(one * one)
      }),
      { numRuns: 50 },
    )
  })
})

describe('satisfiability', () => {
  const formulas = fc.integer({ min: 1, max: 7 }).chain((variables) => {
    const literal = fc.integer({ min: 1, max: variables }).chain((one) => fc.constantFrom(one, -one))
    return fc.record({
      variables: fc.constant(variables),
      clauses: fc.array(fc.array(literal, { minLength: 1, maxLength: 3 }), { minLength: 1, maxLength: 25 }),
    })
  })

  it('CMP-7 the solver finds an assignment that the checker accepts, or traps if there is none', async () => {
    await fc.assert(
      fc.property(formulas, async ({ variables, clauses }) => {
        const lines = clauses.map((clause) => `${clause.join(' ')} 0`)
        const input = utf8(['c a comment', `p cnf ${variables} ${clauses.length}`, ...lines].join('\n'))
        const all = Array.from({ length: 2 ** variables }, (_, bits) =>
          Array.from({ length: variables }, (_, i) => ((bits >> i) & 1 ? i + 1 : -i - 1)),
        )
        const satisfies = (values: readonly number[]): boolean =>
          clauses.every((clause) => clause.some((literal) => values.includes(literal)))
        if (!all.some(satisfies)) {
          await expect(runModule('satisfy', input)).rejects.toThrow('unreachable')
          return
        }
        const { output } = await runModule('satisfy', input)
        expect(satisfies(fromUtf8(output).split(' ').map(Number))).toBe(true)
        expect(await verdict('check-satisfy', input, output)).toBe('right')
        for (const values of all.slice(0, 8)) {
          const result = await verdict('check-satisfy', input, utf8(values.join(' ')))
          expect(result).toBe(satisfies(values) ? 'right' : 'wrong')
        }
        expect(await verdict('check-satisfy', input, utf8(`${fromUtf8(output)} `))).toBe('wrong')
      }),
      { numRuns: 60 },
    )
  })
})
