import type { Fuel } from '@askee/core'
import { InputWriter, matchTextOutputs } from '../wire.ts'
import { MODULE_MEMORY_BYTES, type Workload, type WorkloadPlan, type WorkloadSize } from '../workload.ts'

/** The numbers to factor. Each is the product of two primes: `larger`, and `smaller.above` plus one offset from `smaller.by`. */
interface Products {
  readonly smaller: { readonly above: number; readonly by: readonly number[] }
  readonly larger: number
}

const PRODUCTS: Readonly<Record<WorkloadSize, Products>> = {
  small: { smaller: { above: 1e4, by: [7, 9, 37, 39] }, larger: 10_000_000_019 },
  default: {
    smaller: { above: 1e7, by: [19, 79, 103, 121, 139, 141, 169, 189] },
    larger: 10_000_000_019,
  },
  full: {
    smaller: { above: 1e9, by: [7, 9, 21, 33, 87, 93, 97, 103, 123, 181, 207, 223] },
    larger: 10_000_000_019,
  },
}

export const factorsWorkload: Workload = {
  name: 'factors',
  kind: 'scientific-compute',
  purpose: 'Finds the factors of large numbers.',
  moduleName: 'factors',
  checkerName: 'check-factors',
  resources: { fuel: 20_000_000_000n as Fuel, memoryBytes: MODULE_MEMORY_BYTES, outputBytes: 64 },
  plan: (size) => factorAll(PRODUCTS[size]),
  expected: (size) => primesOf(PRODUCTS[size]).join(' '),
}

function primesOf({ smaller: { above, by } }: Products): readonly bigint[] {
  return by.map((distance) => BigInt(above + distance))
}

function* factorAll(products: Products): WorkloadPlan {
  const numbers = primesOf(products).map((prime) => prime * BigInt(products.larger))
  const outputs = yield numbers.map((number) => new InputWriter().u64(number).finish())
  return matchTextOutputs(outputs, 'a factor in decimal digits', /^\d{1,20}$/)
    .map(([digits]) => digits)
    .join(' ')
}
