import { VirtualTime } from '@askee/core/testing'
import { HOUR, MINUTE, SECOND } from '@askee/core/units'
import { expect, it } from 'vitest'
import { CheckpointBudget } from '../src/transfers/checkpoint-budget.ts'

const DSL = 125

it.for([
  ['100 MB that save 8 s', 100e6, 8 * SECOND, false, false],
  ['100 MB that save 3 h', 100e6, 3 * HOUR, false, true],
  ['100 kB that save 1 s', 100e3, SECOND, false, true],
  ['a handover of 5 MB', 5e6, MINUTE, true, true],
  ['a handover that cannot end in time', 100e6, 3 * HOUR, true, false],
] as const)('GOV-9 weighs the time on DSL of %s', ([, bytes, saved, isHandover, isAllowed]) => {
  expect(new CheckpointBudget(new VirtualTime(), saved, isHandover, DSL).allows(bytes)).toBe(isAllowed)
})

it('GOV-9 measures an unknown line for a few seconds, leaving out an outage', async () => {
  const time = new VirtualTime()
  const budget = new CheckpointBudget(time, MINUTE, false, undefined)
  for (const wait of [SECOND, MINUTE, SECOND, SECOND]) {
    expect(budget.allows(100e6)).toBe(true)
    await time.advance(wait)
    budget.record({ added: wait === MINUTE ? 3 : DSL * SECOND, bytes: 0, totalBytes: 0, limit: 'line' })
  }
  expect(budget.bytesPerMs).toBeCloseTo(DSL)
  expect(budget.allows(100e6)).toBe(false)
})
