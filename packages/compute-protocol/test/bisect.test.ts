import { type Digest, digestOf, type Fuel, utf8 } from '@askee/core'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  type DivergenceInterval,
  narrowDivergence,
  nextBisectionPoints,
  type Pair,
} from '../src/disputes/bisect.ts'
import { isSameTracePoint, type TracePoint } from '../src/trace.ts'

/** A simulated run of a task. `steps` lists the fuel of each step. `lie` is the index of the first step with a wrong state. */
interface Run {
  readonly steps: readonly number[]
  readonly lie: number
}

function placeAt({ steps, lie }: Run, at: bigint): TracePoint {
  let reached = 0n
  for (const [index, fuel] of steps.entries()) {
    reached += BigInt(fuel)
    const end = index === steps.length - 1
    if (reached < at && !end) continue
    const digest: Digest = digestOf(utf8(`${index}/${index >= lie}`))
    return { at: at as Fuel, reached: reached as Fuel, digest, end }
  }
  throw new Error('expected a step')
}

describe('dispute bisection', () => {
  it('CMP-8 finds the step where any two runs diverge, in a number of queries logarithmic in the fuel', async () => {
    const steps = fc.array(fc.integer({ min: 64, max: 1_000_000_000 }), { minLength: 1, maxLength: 200 })
    await fc.assert(
      fc.property(steps, fc.nat(), (taken, where) => {
        const lie = where % taken.length
        const runs: Pair<Run> = [
          { steps: taken, lie: Number.POSITIVE_INFINITY },
          { steps: taken, lie },
        ]
        const limit = 1n << 62n
        let divergence: DivergenceInterval = {
          from: null,
          until: [placeAt(runs[0], limit), placeAt(runs[1], limit)],
        }
        let questions = 0
        for (let at = nextBisectionPoints(divergence); at.length > 0; at = nextBisectionPoints(divergence)) {
          questions++
          divergence = narrowDivergence(divergence, [
            at.map((one) => placeAt(runs[0], one)),
            at.map((one) => placeAt(runs[1], one)),
          ])
        }
        expect(questions).toBeLessThanOrEqual(24)
        const before = taken.slice(0, lie).reduce((sum, fuel) => sum + BigInt(fuel), 0n)
        expect(divergence.from?.reached ?? 0n).toBe(before)
        expect(isSameTracePoint(...divergence.until)).toBe(false)
      }),
    )
  })
})
