import { expect, it } from 'vitest'
import { lastUserInputTime } from '../../../src/features/governor/last-input.ts'

const at = 1_800_000_000_000

it.each([
  ['the freezer detected none', undefined, at - 5, at - 5],
  ['the system reports earlier input', at - 5, at - 9000, at - 5],
  ['the system reports later input', at - 9000, at - 5, at - 5],
  ['no user is logged in', at - 599_000, 'nobody', at - 599_000],
  ['no user is logged in, and the input is ten minutes old', at - 600_000, 'nobody', 'nobody'],
  ['the system does not know', at - 5, null, null],
  ['the clock was two hours fast when it was detected', at + 7_200_000, at - 900_000, at - 900_000],
] as const)(
  'GOV-2 derives the time of the last user input from the freezer and the operating system (%s)',
  (_, detected, input, last) => {
    expect(lastUserInputTime(detected, { at, input })).toBe(last)
  },
)
