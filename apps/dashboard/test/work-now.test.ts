import { expect, it } from 'vitest'
import { canWorkNow } from '../src/status/work-now.ts'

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
