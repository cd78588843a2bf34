import { fromUtf8 } from '@askee/core'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { InputWriter } from '../src/wire.ts'
import { runModule } from './host.ts'

async function solutions(n: number, rows: number, prefixes: readonly (readonly number[])[]): Promise<number> {
  const input = new InputWriter().u32(n).u32(rows).u32(prefixes.length)
  for (const column of prefixes.flat()) input.u8(column)
  return Number(fromUtf8((await runModule('n-queens', input.finish())).output))
}

/** Counts, by brute force, the solutions that extend a partly filled board. */
function completions(n: number, board: readonly number[]): number {
  const last = board.length - 1
  const attacked = board.some((column, row) =>
    board.some((other, r) => r < row && (other === column || Math.abs(other - column) === row - r)),
  )
  if (attacked) return 0
  if (last === n - 1) return 1
  let sum = 0
  for (let column = 0; column < n; column++) sum += completions(n, [...board, column])
  return sum
}

it('SIM-1 n-queens counts the solutions that extend any partly filled boards, even boards with conflicting queens', async () => {
  const cases = fc.integer({ min: 2, max: 7 }).chain((n) =>
    fc.integer({ min: 0, max: n - 1 }).chain((rows) =>
      fc.record({
        n: fc.constant(n),
        rows: fc.constant(rows),
        prefixes: fc.array(fc.array(fc.nat(n - 1), { minLength: rows, maxLength: rows }), { maxLength: 4 }),
      }),
    ),
  )
  await fc.assert(
    fc.property(cases, async ({ n, rows, prefixes }) => {
      const expected = prefixes.reduce((sum, board) => sum + completions(n, board), 0)
      expect(await solutions(n, rows, prefixes)).toBe(expected)
    }),
    { numRuns: 80 },
  )
})

it('SIM-1 n-queens counts all solutions when it starts from an empty board', async () => {
  const known = [1, 0, 0, 2, 10, 4, 40, 92, 352, 724]
  for (const [i, answer] of known.entries()) expect(await solutions(i + 1, 0, [[]])).toBe(answer)
})
