import { totalmem } from 'node:os'
import { afterEach, describe, expect, it, vi } from 'vitest'
import {
  countAllowedProcessors,
  isCgroupShort,
  usableMemoryBytes,
} from '../../../src/features/compute/slots.ts'

const GIB = 1024 ** 3

afterEach(() => vi.restoreAllMocks())

describe('what a machine gives', () => {
  it.each([
    { processors: 8, slots: 'by-rules', rule: 50, task: 100, allowed: 4 },
    { processors: 8, slots: 'by-rules', rule: 50, task: 50, allowed: 2 },
    { processors: 8, slots: 'by-rules', rule: 0, task: 100, allowed: 0 },
    { processors: 6, slots: 'by-rules', rule: 25, task: 100, allowed: 1.5 },
    { processors: 8, slots: 1, rule: 50, task: 100, allowed: 1 },
    { processors: 8, slots: 16, rule: 100, task: 50, allowed: 4 },
  ] as const)(
    'CON-3 is $allowed of $processors CPUs with a rule of $rule %, tasks at $task % and slots $slots',
    ({ rule, task, allowed, ...machine }) =>
      expect(countAllowedProcessors(machine, rule, task)).toBe(allowed),
  )

  it.each([
    { limit: GIB, available: GIB / 20, cached: 0, isShort: true },
    { limit: GIB, available: GIB / 2, cached: 0, isShort: false },
    { limit: GIB, available: 0, cached: GIB / 2, isShort: false },
    { limit: GIB, available: 0, cached: null, isShort: false },
    { limit: 0, available: 0, cached: 0, isShort: false },
  ])(
    'GOV-3 a cgroup with a limit of $limit bytes, $available available and $cached cached is short of memory: $isShort',
    ({ limit, available, cached, isShort }) => {
      vi.spyOn(process, 'constrainedMemory').mockReturnValue(limit)
      vi.spyOn(process, 'availableMemory').mockReturnValue(available)
      expect(isCgroupShort(() => cached)).toBe(isShort)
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
