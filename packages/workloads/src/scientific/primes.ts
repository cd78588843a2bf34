import { rangeInputs } from '../ranges.ts'
import { sumOfCounts } from '../wire.ts'
import { defineWorkload, type WorkloadPlan } from '../workload.ts'

export const primesWorkload = defineWorkload({
  name: 'primes',
  kind: 'scientific-compute',
  purpose: 'Counts the prime numbers in a range.',
  limits: { fuel: 2_000_000_000n, outputBytes: 64 },
  // The answers are the numbers of primes below `bound` (OEIS A006880).
  sizes: {
    small: { bound: 1e6, tasks: 4, answer: '78498' },
    default: { bound: 1e8, tasks: 16, answer: '5761455' },
    full: { bound: 1e9, tasks: 64, answer: '50847534' },
  },
  plan: countRanges,
})

export const twinPrimesWorkload = defineWorkload({
  name: 'twin-primes',
  kind: 'scientific-compute',
  purpose: 'Counts the pairs of prime numbers in a range that differ by two.',
  limits: { fuel: 2_000_000_000n, outputBytes: 64 },
  // The answers are the numbers of twin prime pairs below `bound` (OEIS A007508).
  sizes: {
    small: { bound: 1e6, tasks: 4, answer: '8169' },
    default: { bound: 1e8, tasks: 8, answer: '440312' },
    full: { bound: 1e9, tasks: 64, answer: '3424506' },
  },
  plan: countRanges,
})

function* countRanges({ bound, tasks }: { bound: number; tasks: number }): WorkloadPlan {
  return sumOfCounts(yield rangeInputs(0, bound, tasks))
}
