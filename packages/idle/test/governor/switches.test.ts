import { expect, it } from 'vitest'
import { evaluateRules, observeSignals } from '../../src/governor/index.ts'
import {
  applyRuleSwitches,
  DEFAULT_RULES,
  percentDuringOverride,
  readRuleSwitches,
  relaxForSwitches,
} from '../../src/governor/rules/index.ts'
import { signalsWithoutUser } from '../../src/profile/index.ts'

it('GOV-3 waits on a full battery if work is allowed only when plugged in', () => {
  const rules = applyRuleSwitches(DEFAULT_RULES, { pluggedInOnly: true })
  const codes = (battery: number | 'mains') =>
    evaluateRules(observeSignals(undefined, { ...signalsWithoutUser(0), battery }, rules), rules, 0).rules
  expect(codes(100)).toMatchObject([{ code: 'rules/battery-low' }])
  expect(codes('mains')).toEqual([])
})

it('GOV-3 turns off a switch that the rules themselves satisfy', () => {
  const strict = { ...DEFAULT_RULES, away: 10, battery: 100 }
  expect(applyRuleSwitches(strict, { quiet: true }).away).toBe(10)
  const off = { quiet: false, pluggedInOnly: false }
  expect(readRuleSwitches({ ...strict, ...relaxForSwitches(strict, off) })).toEqual(off)
  expect(relaxForSwitches(DEFAULT_RULES, off)).toEqual({})
})

it('GOV-4 never raises a CPU share for an override', () => {
  expect(percentDuringOverride({ ...DEFAULT_RULES, away: 100, here: 25 }, 25)).toBe(25)
  expect(percentDuringOverride({ ...DEFAULT_RULES, away: 50, here: 0 }, 0)).toBe(50)
})
