import { describe, expect, it } from 'vitest'
import { isUnattended } from '../src/commands/agent.ts'

describe('unattended mode', () => {
  it('GOV-2 is enabled by --unattended or ASKEE_UNATTENDED, unless the variable is empty or has a value such as "no"', () => {
    expect(isUnattended({ unattended: true }, '0')).toBe(true)
    for (const yes of ['1', 'true', 'yes']) expect(isUnattended({}, yes)).toBe(true)
    for (const no of [undefined, '', ' ', '0', 'no', 'off', 'False']) expect(isUnattended({}, no)).toBe(false)
  })
})
