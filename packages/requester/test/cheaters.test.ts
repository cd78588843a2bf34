import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { CheaterSimulation, type NodeBehavior } from './support/cheaters.ts'

it('CMP-3 CMP-5 with any number of cheaters, each accepted result has f+1 votes or comes from a trusted node with a later confirmed result', async () => {
  let unreplicated = 0
  const pool = fc.record(
    {
      seed: fc.nat(),
      f: fc.integer({ min: 1, max: 2 }),
      tasks: fc.integer({ min: 1, max: 30 }),
      nodes: fc.array(fc.constantFrom<NodeBehavior>('honest', 'honest', 'inventor', 'turncoat', 'sneak'), {
        minLength: 2,
        maxLength: 8,
      }),
      provisional: fc.constantFrom(0, 2, 9),
    },
    { requiredKeys: ['seed', 'f', 'tasks', 'nodes'] },
  )
  await fc.assert(
    fc.property(pool, (init) => {
      const { violations, alone } = new CheaterSimulation(init).run(250)
      unreplicated += alone
      expect(violations).toEqual([])
    }),
    { numRuns: 40 },
  )
  expect(unreplicated).toBeGreaterThan(5)
})
