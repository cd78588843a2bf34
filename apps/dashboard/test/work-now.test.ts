import { expect, it } from 'vitest'
import { applyOverride, canWorkNow } from '../src/status/work-now.ts'

const RULE = {
  source: 'rules',
  since: 0,
  until: null,
  measured: null,
  threshold: 100,
  action: 'stop',
} as const

it.each([
  ['rules/hours', true],
  ['rules/traffic-cap', false],
  ['rules/metered', false],
  ['rules/battery-low', false],
])('DSK-4 offers "Work now for 30 minutes" only if work would start (%s)', (second, isOffered) => {
  const reasons = ['rules/user-active', second].map((code) => ({ ...RULE, code }))
  expect(canWorkNow({ state: 'waiting', reasons })).toBe(isOffered)
})

const OVERRIDE = { ...RULE, source: 'person', code: 'person/run-anyway', action: 'work', until: 30 } as const
const FORECAST = [
  { from: 0, to: 10, reasons: ['rules/user-active'] },
  { from: 10, to: 100, reasons: ['rules/hours'] },
]

it('GOV-4 forecasts work until "Work now" ends', () => {
  expect(applyOverride(FORECAST, { reasons: [OVERRIDE] })).toEqual([
    { from: 0, to: 30, reasons: [] },
    { from: 30, to: 100, reasons: ['rules/hours'] },
  ])
})

it('GOV-4 forecasts no work under "Work now" while a rule that it keeps blocks work', () => {
  expect(applyOverride(FORECAST, { reasons: [{ ...RULE, code: 'rules/metered' }, OVERRIDE] })).toEqual(
    FORECAST,
  )
})
