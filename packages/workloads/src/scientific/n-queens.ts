import { splitItems } from '../ranges.ts'
import { InputWriter, sumOfCounts } from '../wire.ts'
import { defineWorkload } from '../workload.ts'

export const nQueens = defineWorkload({
  name: 'n-queens',
  kind: 'scientific-compute',
  purpose: 'Counts the ways to put queens on a chess board so that none attacks another.',
  limits: { fuel: 5_000_000_000n, outputBytes: 64 },
  // The answers are from OEIS A000170.
  sizes: {
    small: { queens: 8, tasks: 4, answer: '92' },
    default: { queens: 12, tasks: 6, answer: '14200' },
    full: { queens: 15, tasks: 15, answer: '2279184' },
  },
  /** Splits the search by the column of the queen in the first row. */
  *plan({ queens, tasks }) {
    const columns = Array.from({ length: queens }, (_, column) => column)
    const outputs = yield splitItems(columns, tasks).map((prefixes) => {
      const input = new InputWriter().u32(queens).u32(1).u32(prefixes.length)
      for (const column of prefixes) input.u8(column)
      return input.finish()
    })
    return sumOfCounts(outputs)
  },
})
