import { createHash } from 'node:crypto'
import { expect, it } from 'vitest'
import { FUEL_COSTS_V1, instrument } from '../src/index.ts'
import { generateModule, runInV8 } from '../src/testing/index.ts'

// A vote does not name the pass's version. If this test fails, honest volunteers of two releases would refute each other:
// see "Changing the pass" in docs/reference/determinism.md.
it('WSM-1 the pass gives the same outputs, traps and fuel as in the released versions', () => {
  const hash = createHash('sha256').update(JSON.stringify(FUEL_COSTS_V1))
  for (let seed = 0; seed < 200; seed++) {
    const { output, trap, fuel } = runInV8(instrument(generateModule(seed)).bytes)
    hash.update(output).update(`${trap} ${fuel};`)
  }
  expect(hash.digest('hex')).toBe('1202d6be94dde7ff51fd6237d05a382cfc759a2c95316e1ce64d23dcf2572f8f')
})
