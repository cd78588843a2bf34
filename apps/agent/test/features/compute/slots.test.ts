import { totalmem } from 'node:os'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { calculateSlotCount, usableMemoryBytes } from '../../../src/features/compute/slots.ts'

const GIB = 1024 ** 3

afterEach(() => vi.restoreAllMocks())

describe('the number of concurrent tasks', () => {
  it.each([
    { percent: 25, processors: 2, memory: 16, slots: 1 },
    { percent: 50, processors: 8, memory: 64, slots: 4 },
    { percent: 100, processors: 8, memory: 64, slots: 8 },
    { percent: 30, processors: 8, memory: 64, slots: 3 },
    { percent: 100, processors: 16, memory: 8, slots: 4 },
    { percent: 100, processors: 4, memory: 1, slots: 1 },
    { percent: 100, processors: 8, memory: 16, task: 4, slots: 2 },
    { percent: 100, processors: 8, memory: 16, task: 0.25, slots: 8 },
    // Laptops with 4 and 8 GiB under a default invitation.
    { percent: 50, processors: 4, memory: 3.7, task: 2, slots: 1 },
    { percent: 50, processors: 8, memory: 7.6, task: 2, slots: 2 },
  ])(
    'GOV-3 is $slots with $processors CPUs and $memory GiB at $percent %',
    ({ percent, processors, memory, task, slots }) => {
      expect(calculateSlotCount(percent, processors, memory * GIB, task && task * GIB)).toBe(slots)
    },
  )

  it('GOV-3 uses a container’s memory limit instead of the host’s memory', () => {
    const limit = vi.spyOn(process, 'constrainedMemory')
    expect(usableMemoryBytes()).toBeLessThanOrEqual(totalmem())
    limit.mockReturnValue(GIB / 2)
    expect(usableMemoryBytes()).toBe(GIB / 2)
    for (const none of [0, 2 ** 64]) {
      limit.mockReturnValue(none)
      expect(usableMemoryBytes()).toBe(totalmem())
    }
  })
})
