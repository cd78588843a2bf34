import { GIB, MIB } from '@askee/core/units'
import { expect, it } from 'vitest'
import { maxProcessors, taskMemoryBytes } from '../src/node/limits.ts'

it('GOV-7 the tasks of a phone share 512 MiB, and those of a computer a quarter of its memory', () => {
  const computer = { memoryBytes: 8 * GIB, processors: 16, isMobile: false }
  const phone = { ...computer, isMobile: true }
  expect([maxProcessors(phone), taskMemoryBytes(phone, 2)]).toEqual([2, 256 * MIB])
  expect([maxProcessors(computer), taskMemoryBytes(computer, 2)]).toEqual([8, GIB])
  expect(maxProcessors({ ...phone, memoryBytes: GIB / 4 })).toBe(1)
})
