import { expect, it } from 'vitest'
import { lastInput } from '../../../src/features/governor/last-input.ts'

const at = 1_800_000_000_000

it.each([
  ['nothing was heard', undefined, at - 5, at - 5],
  ['the system tells of an earlier touch', at - 5, at - 9000, at - 5],
  ['the system tells of a later one', at - 9000, at - 5, at - 5],
  ['nobody is logged in', at - 599_000, 'nobody', at - 599_000],
  ['nobody is logged in, and the touch is ten minutes ago', at - 600_000, 'nobody', 'nobody'],
  ['the system cannot tell', at - 5, null, null],
  ['the clock was two hours fast when it was heard', at + 7_200_000, at - 900_000, at - 900_000],
] as const)('GOV-2 knows when the person was there last when %s', (_, heard, input, last) => {
  expect(lastInput(heard, { at, input })).toBe(last)
})
