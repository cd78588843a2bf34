import { expect, it } from 'vitest'
import { isStalled } from '../src/commands/jobs/wait-reasons.ts'

it.for([
  [['other-work'], 3, false],
  [['referee-queue', 'referee'], 10, false],
  [['referee-queue', 'referee'], 60, true],
  [['referee'], 60, false],
  [['paused', 'referee-queue'], 3, true],
  [['paused', 'computing'], 60, false],
] as const)('CMP-22 waiting for %j for %i s counts as a stall: %s', ([reasons, seconds, expected]) => {
  const tasks = reasons.map((reason) => ({ reason, count: 1, examples: [], rules: [] }))
  expect(isStalled({ tasks, machines: [] }, seconds * 1000)).toBe(expected)
})
