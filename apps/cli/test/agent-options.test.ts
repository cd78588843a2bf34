import { describe, expect, it } from 'vitest'
import { isUnattended } from '../src/commands/agent/agent.ts'

describe('unattended mode', () => {
  it('GOV-2 is enabled by --unattended, or by setting ASKEE_UNATTENDED to a value such as "1" or "yes"', () => {
    expect(isUnattended({ unattended: true }, '0')).toBe(true)
    for (const yes of ['1', 'true', 'yes']) expect(isUnattended({}, yes)).toBe(true)
    for (const no of [undefined, '', ' ', '0', 'no', 'off', 'False']) expect(isUnattended({}, no)).toBe(false)
  })
})
