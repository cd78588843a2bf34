import { confirmedTime, silentLogger } from '@askee/core'
import { DAY, HOUR } from '@askee/core/units'
import { expect, it } from 'vitest'
import { createGuardedClock, type GuardedClockComponents } from '../src/guarded-clock.ts'

const START = 20_000 * DAY
const YEARS = 1826 * DAY

/** A computer that tracks the key `a` from its first start. */
function createComputer() {
  let [wall, monotonic] = [START, 0]
  let stored: ReturnType<GuardedClockComponents['file']['read']>
  const boot = () =>
    createGuardedClock({
      clock: { now: () => wall, monotonic: () => monotonic },
      logger: silentLogger,
      file: {
        read: () => stored,
        write(value) {
          stored = value
        },
      },
    })
  let clock = boot()
  clock.guard.track([['a', wall]])
  return {
    confirmed: () => confirmedTime(clock) - START,
    tracked: (key = 'a') => clock.guard.track(['a', key].map((one) => [one, wall])).get(key)! - START,
    run(span: number) {
      wall += span
      monotonic += span
      clock.guard.reached()
    },
    restart(jump: number) {
      clock.close()
      wall += jump
      monotonic = 0
      clock = boot()
      clock.guard.reached()
    },
  }
}

it('STO-3 believes an implausible clock only after a week of running time', () => {
  const { restart, run, confirmed, tracked } = createComputer()
  restart(YEARS)
  run(4 * DAY)
  restart(0)
  expect([confirmed(), tracked()]).toEqual([4 * DAY, 4 * DAY])
  run(3 * DAY)
  expect([confirmed(), tracked()]).toEqual([YEARS + 7 * DAY, YEARS + 7 * DAY])
})

it.each([YEARS, -YEARS, -100 * DAY])('STO-3 loses no time to a jump of %d ms that is corrected', (jump) => {
  const { restart, run, confirmed, tracked } = createComputer()
  restart(jump)
  run(HOUR)
  restart(-jump)
  expect([confirmed(), tracked()]).toEqual([HOUR, HOUR])
})

it('STO-3 counts running time and time switched off after the clock was set back', () => {
  const { restart, run, tracked } = createComputer()
  restart(80 * DAY)
  restart(-70 * DAY)
  run(DAY)
  restart(2 * DAY)
  expect([tracked(), tracked('later')]).toEqual([83 * DAY, 13 * DAY])
})

it('STO-3 does not take an inexact correction for time switched off', () => {
  const { restart, tracked } = createComputer()
  restart(-100 * DAY)
  restart(100 * DAY - HOUR)
  expect(tracked()).toBe(0)
})

it('STO-3 never sets back the time of a key that was created while the clock was in doubt', () => {
  const { restart, tracked } = createComputer()
  restart(200 * DAY)
  tracked('later')
  restart(2 * DAY)
  restart(-DAY)
  expect(tracked('later')).toBe(202 * DAY)
})
