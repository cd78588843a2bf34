import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { MISTAKES } from '../e2e/specs/mistakes.ts'
import { KNOWN_FAULTS } from '../fuzz/known-faults.ts'

// Finding the faults takes too long for CI, so an outdated edit would otherwise go unnoticed.
it('SIM-3 every known fault of the fuzzer can be put back into the current code', () => {
  const outdated = Object.values(KNOWN_FAULTS)
    .flat()
    .filter(([file, correct]) => !readFileSync(file, 'utf8').includes(correct))
  expect(outdated).toEqual([])
})

it('SPC-1 every bug that a specification must reject replaces one place of the current code', () => {
  const outdated = MISTAKES.filter(
    ({ file, replace }) => readFileSync(file, 'utf8').split(replace).length !== 2,
  )
  expect(outdated).toEqual([])
})
