import type { ControlClient } from '@askee/client'
import { expect, it } from 'vitest'
import { describeBatteryRule } from '../src/commands/consent/battery.ts'

it.each([
  [false, 30, []],
  [true, 30, [expect.stringContaining('also works on battery, down to 30 %.')]],
  [true, null, [expect.stringContaining('also works on battery.')]],
  [true, 100, [expect.stringContaining('only when it is plugged in')]],
])(
  'DIS-6 states the battery rule with the terms (battery: %s, rule: %s)',
  async (hasBattery, battery, notes) => {
    const client = {
      hardware: async () => ({ hasBattery }),
      rules: async () => ({ pluggedInOnly: battery === 100, rules: { battery } }),
    } as unknown as ControlClient
    expect(await describeBatteryRule(client)).toEqual(notes)
  },
)
