import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { EventQueue } from '../src/shared/queue.ts'

describe('EventQueue', () => {
  it('SIM-2 returns events by time, and simultaneous events in insertion order', async () => {
    const times = fc.array(fc.integer({ min: 0, max: 50 }), { maxLength: 3000 })
    await fc.assert(
      fc.property(times, fc.integer({ min: 0, max: 50 }), (all, middle) => {
        const queue = new EventQueue()
        const taken: (readonly [number, number])[] = []
        const take = (until: number): void => {
          while (queue.next(until)) taken.push([queue.at, queue.subject])
        }
        const half = all.length >> 1
        for (const [i, at] of all.slice(0, half).entries()) queue.add(at, 1, i)
        take(middle)
        const early = taken.splice(0)
        expect(early.every(([at]) => at <= middle)).toBe(true)
        for (const [i, at] of all.slice(half).entries()) queue.add(at, 1, half + i)
        take(50)
        expect(queue.size).toBe(0)
        const expected = all
          .map((at, i) => [at, i] as const)
          .filter(([, i]) => !early.some(([, other]) => other === i))
          .sort(([a, i], [b, j]) => a - b || i - j)
        expect(taken).toEqual(expected)
      }),
      { numRuns: 30 },
    )
  })
})
