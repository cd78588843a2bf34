import { InputWriter, readTexts } from '../wire.ts'
import { defineWorkload } from '../workload.ts'

/** Each number to factor is the product of this prime and a smaller one. */
const LARGER_PRIME = 10_000_000_019n

export const factorsWorkload = defineWorkload({
  name: 'factors',
  kind: 'scientific-compute',
  purpose: 'Finds the factors of large numbers.',
  checkerName: 'check-factors',
  limits: { fuel: 20_000_000_000n, outputBytes: 64 },
  sizes: {
    small: smallerPrimes(1e4, [7, 9, 37, 39]),
    default: smallerPrimes(1e7, [19, 79, 103, 121, 139, 141, 169, 189]),
    full: smallerPrimes(1e9, [7, 9, 21, 33, 87, 93, 97, 103, 123, 181, 207, 223]),
  },
  *plan({ primes }) {
    const outputs = yield primes.map((prime) => new InputWriter().u64(prime * LARGER_PRIME).finish())
    return readTexts(outputs, 'a factor in decimal digits', /^\d{1,20}$/).join(' ')
  },
})

function smallerPrimes(base: number, offsets: readonly number[]) {
  const primes = offsets.map((offset) => BigInt(base + offset))
  return { primes, answer: primes.join(' ') }
}
