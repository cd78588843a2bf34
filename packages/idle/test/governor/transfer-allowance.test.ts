import { expect, it } from 'vitest'
import { computeTransferAllowance, createGovernor, type Governor } from '../../src/governor/index.ts'

const FINISH = {
  code: 'rules/hours',
  until: null,
  measured: null,
  threshold: null,
  action: 'finish',
} as const

it.each<[string, (governor: Governor) => void, number]>([
  ['no override', () => {}, 4e8],
  ['an override', (governor) => governor.runAnyway(5000), Number.POSITIVE_INFINITY],
  ['an override that keeps the cap', (governor) => governor.runAnyway(5000, { keepTrafficRules: true }), 4e8],
  ['a rule that lets tasks finish', (governor) => governor.report('rules', [FINISH]), 0],
  ['the user’s Finish', (governor) => governor.finish(), 4e8],
  ['a restart', (governor) => governor.report('stop', [{ ...FINISH, code: 'stop/restart' }]), 4e8],
])('GOV-9 the allowance for transfers under a cap, with %s', (_, act, expected) => {
  const clock = { now: () => 1000, monotonic: () => 0 }
  const governor = createGovernor({ clock, memory: { read: () => null, write() {} }, admit() {} })
  act(governor)
  expect(
    computeTransferAllowance({ traffic: 1 }, () => 6e8, governor.verdict(), governor.override(), clock.now()),
  ).toBe(expected)
})
