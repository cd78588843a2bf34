import { rangeInputs } from '../ranges.ts'
import { readTexts } from '../wire.ts'
import { defineWorkload } from '../workload.ts'

export const collatz = defineWorkload({
  name: 'collatz',
  kind: 'scientific-compute',
  purpose: 'Looks for the number whose Collatz sequence (halve it, or triple it and add one) is longest.',
  limits: { fuel: 2_000_000_000n, outputBytes: 64 },
  // Each answer names the start value below `bound` that has the longest sequence (OEIS A006877, A006878).
  sizes: {
    small: { bound: 1e5, tasks: 4, answer: '77031 with 350 steps' },
    default: { bound: 1e6, tasks: 6, answer: '837799 with 524 steps' },
    full: { bound: 1e7, tasks: 40, answer: '8400511 with 685 steps' },
  },
  *plan({ bound, tasks }) {
    const outputs = yield rangeInputs(1, bound, tasks)
    let longest = { start: 0, steps: -1 }
    for (const text of readTexts(outputs, 'a start and its steps', /^\d{1,15} \d{1,15}$/)) {
      const [start = 0, steps = 0] = text.split(' ').map(Number)
      // Ranges are in ascending order, so a tie keeps the smallest start.
      if (steps > longest.steps) longest = { start, steps }
    }
    return `${longest.start} with ${longest.steps} steps`
  },
})
