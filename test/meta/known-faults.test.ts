import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { KNOWN_FAULTS } from '../fuzz/known-faults.ts'

// Finding the faults takes too long for CI, so an outdated edit would otherwise go unnoticed.
it('SIM-3 every known fault of the fuzzer can be put back into the current code', () => {
  const outdated = Object.values(KNOWN_FAULTS)
    .flat()
    .filter(([file, correct]) => !readFileSync(file, 'utf8').includes(correct))
  expect(outdated).toEqual([])
})
