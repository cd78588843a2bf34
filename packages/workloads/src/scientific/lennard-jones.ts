import { NIST_CONFIGURATION_4 } from '../data/nist-configuration-4.ts'
import { splitRange } from '../ranges.ts'
import { InputWriter, readDoubles } from '../wire.ts'
import { defineWorkload } from '../workload.ts'

const CUTOFF = 3
/** The expected energy. It is exact to the last bit at every size, because the partial sums are added in a fixed order. */
const answer = '-16.790321304625852'

export const lennardJones = defineWorkload({
  name: 'lennard-jones',
  kind: 'scientific-compute',
  purpose:
    'Computes the energy of a small fluid of simple particles, as used to check molecular simulations.',
  limits: { fuel: 200_000_000n, outputBytes: 65_536 },
  sizes: { small: { tasks: 3, answer }, default: { tasks: 6, answer }, full: { tasks: 30, answer } },
  *plan({ tasks }) {
    const { box, positions } = NIST_CONFIGURATION_4
    const particles = positions.length / 3
    const shards = splitRange(0, particles, tasks)
    const outputs = yield shards.map(({ from, end }) =>
      new InputWriter().u32(particles).u32(from).u32(end).f64(box).f64(CUTOFF).f64s(positions).finish(),
    )
    let energy = 0
    for (const [i, { from, end }] of shards.entries()) {
      for (const row of readDoubles(outputs[i] ?? new Uint8Array(), 0, end - from)) energy += row
    }
    return String(energy)
  },
})
