import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { EntryIndexSet, RemovedEntryTracker } from '../src/removals/coverage.ts'
import {
  countEntryIndexes,
  formatEntryIndexes,
  MAX_INDEXES_PER_EVENT,
  parseEntryIndexes,
} from '../src/removals/positions.ts'

const positions = fc
  .uniqueArray(fc.oneof(fc.nat(40), fc.nat(100_000)), { minLength: 1, maxLength: 60 })
  .map((all) => all.sort((a, b) => a - b))

describe('the entry indexes in a purge or erasure event', () => {
  it('AUD-2 round-trip through their text form', async () => {
    await fc.assert(
      fc.property(positions, (all) => {
        const ranges = parseEntryIndexes(formatEntryIndexes(all))
        expect(countEntryIndexes(ranges)).toBe(all.length)
        expect(
          ranges.flatMap(({ first, last }) => Array.from({ length: last - first + 1 }, (_, i) => first + i)),
        ).toEqual(all)
      }),
    )
  })

  it('AUD-2 fit in one audit event even at their maximum number and length', () => {
    const largest = Array.from(
      { length: MAX_INDEXES_PER_EVENT },
      (_, i) => 10 ** 15 - 1 - 2 * (MAX_INDEXES_PER_EVENT - 1 - i),
    )
    const text = formatEntryIndexes(largest)
    expect(text.length).toBeLessThan(8_000)
    expect(countEntryIndexes(parseEntryIndexes(text))).toBe(MAX_INDEXES_PER_EVENT)
  })

  it.each([
    '',
    '-',
    '1,',
    '2,1',
    '1,1',
    '1,2',
    '1-1',
    '3-2',
    '01',
    '1-2-3',
    '0-999999999999999',
    'x',
    '1 ,3',
    '0-500',
  ])('AUD-2 are rejected if written as "%s"', (text) => {
    expect(() => parseEntryIndexes(text)).toThrow(expect.objectContaining({ code: 'audit/removal' }))
  })

  const part = (request: number, all: number[]) => ({
    ...{ kind: 'erased' as const, request, count: 0, first: 0, last: 0 },
    ranges: parseEntryIndexes(formatEntryIndexes(all)),
  })

  it('AUD-2 still count as removed when a second removal lists them again and is cancelled', async () => {
    await fc.assert(
      fc.property(positions, positions, (first, second) => {
        const set = new EntryIndexSet()
        for (const at of first) set.add(at)
        for (const at of [...first, ...second]) expect(set.has(at)).toBe(first.includes(at))
        const coverage = new RemovedEntryTracker()
        coverage.add(200_000, part(1, first))
        coverage.add(200_001, part(2, second))
        coverage.add(200_002, { kind: 'cancelled', cancels: 200_001 })
        for (const at of [...first, ...second]) expect(coverage.has('erased', at)).toBe(first.includes(at))
      }),
    )
  })

  it('AUD-2 no longer count as removed when an erasure that spans several events is cancelled', async () => {
    await fc.assert(
      fc.property(positions, positions, fc.constantFrom(1, 2), (first, second, named) => {
        const both = () => {
          const coverage = new RemovedEntryTracker()
          coverage.add(200_001, part(1, first))
          coverage.add(200_002, part(1, second))
          return coverage
        }
        const all = [...first, ...second]
        const whole = both()
        expect(all.every((at) => whole.has('erased', at))).toBe(true)
        const cancelled = both()
        cancelled.add(200_003, { kind: 'cancelled', cancels: 200_000 + named })
        expect(all.some((at) => cancelled.has('erased', at))).toBe(false)
      }),
    )
  })
})
