import type { LeaseId, NodeId } from '@askee/core'
import { JOURNAL_MIGRATIONS, openDatabase } from '@askee/store'
import { wilsonLowerBound } from '@askee/trust'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  extendTimeoutsAfterSleep,
  findLostLeases,
  initialLivenessState,
  isInContact,
  monitorLease,
  recordContact,
  recordFrozenLeases,
  recordHeartbeat,
  stopMonitoring,
} from '../src/coordinator/liveness.ts'
import { BatchQueue } from '../src/protocol/batch-queue.ts'
import { createJournalReputationSource } from '../src/volunteers/reputation.ts'

const A = 'a' as NodeId
const B = 'b' as NodeId
const ONE = '1' as LeaseId
const TWO = '2' as LeaseId

describe('the lease failure detector', () => {
  it('CMP-4 reports a lease as silent only once after its heartbeats stop', () => {
    const state = initialLivenessState(100)
    monitorLease(state, ONE, A, 0, 1000)
    monitorLease(state, TWO, A, 0, 1000)
    recordHeartbeat(state, A, [ONE], 50)
    expect(findLostLeases(state, 149)).toEqual([])
    expect(findLostLeases(state, 150)).toEqual([
      { lease: ONE, node: A, reason: 'silent' },
      { lease: TWO, node: A, reason: 'forgotten' },
    ])
    expect(findLostLeases(state, 5000)).toEqual([])
  })

  it('CMP-4 allows a node twice its last delay, until it has long been punctual', () => {
    const state = initialLivenessState(100)
    monitorLease(state, ONE, A, 0, 100_000)
    recordHeartbeat(state, A, [ONE], 300)
    expect(findLostLeases(state, 999)).toEqual([])
    expect(findLostLeases(state, 1000)).toEqual([{ lease: ONE, node: A, reason: 'silent' }])
    for (let now = 1000; now <= 14_000; now += 20) recordHeartbeat(state, A, [ONE], now)
    expect(findLostLeases(state, 14_100)).toEqual([{ lease: ONE, node: A, reason: 'silent' }])
  })

  it('CMP-4 resumes monitoring a lease when its node wakes from sleep', () => {
    const state = initialLivenessState(100)
    monitorLease(state, ONE, A, 0, 250)
    expect(findLostLeases(state, 5000)).toEqual([{ lease: ONE, node: A, reason: 'silent' }])
    recordHeartbeat(state, A, [ONE], 9000)
    expect(isInContact(state, A, 9099)).toBe(true)
    expect(isInContact(state, A, 9100)).toBe(false)
    expect(findLostLeases(state, 9050)).toEqual([])
    expect(findLostLeases(state, 9100)).toEqual([{ lease: ONE, node: A, reason: 'silent' }])
  })

  it("GOV-5 CMP-4 pauses a lease's expiry while its task is frozen", () => {
    const state = initialLivenessState(100)
    monitorLease(state, ONE, A, 0, 250)
    for (let now = 50; now <= 1000; now += 50) {
      recordFrozenLeases(state, A, [ONE], now)
      expect(findLostLeases(state, now)).toEqual([])
    }
    for (let now = 1050; now < 1250; now += 50) recordHeartbeat(state, A, [ONE], now)
    expect(findLostLeases(state, 1249)).toEqual([])
    expect(findLostLeases(state, 1250)).toEqual([{ lease: ONE, node: A, reason: 'expired' }])
  })

  it("CMP-4 does not count the requester's own sleep against any lease", () => {
    const state = initialLivenessState(100)
    monitorLease(state, ONE, A, 0, 250)
    recordHeartbeat(state, A, [ONE], 50)
    extendTimeoutsAfterSleep(state, 9000, 9060)
    expect(findLostLeases(state, 9149)).toEqual([])
    expect(isInContact(state, A, 9149)).toBe(true)
    expect(findLostLeases(state, 9150)).toEqual([{ lease: ONE, node: A, reason: 'silent' }])
    // A message that arrived before the suspension was detected must not get a future timestamp.
    recordHeartbeat(state, A, [ONE], 18_200)
    extendTimeoutsAfterSleep(state, 9000, 18_200)
    expect(findLostLeases(state, 18_300)).toEqual([{ lease: ONE, node: A, reason: 'silent' }])
  })

  it('CMP-4 distinguishes a node that came back without its lease from one that is still unreachable', () => {
    const state = initialLivenessState(100)
    monitorLease(state, ONE, A, 0, 1000)
    recordHeartbeat(state, A, [ONE], 50)
    expect(findLostLeases(state, 200)).toEqual([{ lease: ONE, node: A, reason: 'silent' }])
    // It offers again, and its first heartbeat would arrive within the silence timeout.
    recordContact(state, A, 500)
    expect(findLostLeases(state, 599)).toEqual([])
    expect(findLostLeases(state, 600)).toEqual([{ lease: ONE, node: A, reason: 'forgotten' }])
    monitorLease(state, TWO, B, 600, 10_000)
    recordHeartbeat(state, B, [TWO], 610)
    for (let now = 620; now < 710; now += 20) recordHeartbeat(state, B, [], now)
    expect(findLostLeases(state, 709)).toEqual([])
    recordHeartbeat(state, B, [], 710)
    expect(findLostLeases(state, 710)).toEqual([{ lease: TWO, node: B, reason: 'forgotten' }])
  })

  it('CMP-4 expires a lease despite continued heartbeats', () => {
    const state = initialLivenessState(100)
    monitorLease(state, ONE, A, 0, 250)
    for (let now = 50; now < 250; now += 50) {
      recordHeartbeat(state, A, [ONE], now)
      expect(findLostLeases(state, now)).toEqual([])
    }
    recordHeartbeat(state, A, [ONE], 250)
    expect(findLostLeases(state, 250)).toEqual([{ lease: ONE, node: A, reason: 'expired' }])
  })

  it("CMP-4 reports a lease restored after a restart as undelivered if the node's heartbeats omit the lease", () => {
    const state = initialLivenessState(100)
    monitorLease(state, ONE, A, 0, 1000, 'unknown')
    monitorLease(state, TWO, A, 0, 1000, 'unknown')
    recordHeartbeat(state, A, [TWO], 50)
    expect(findLostLeases(state, 200)).toEqual([
      { lease: ONE, node: A, reason: 'undelivered' },
      { lease: TWO, node: A, reason: 'silent' },
    ])
  })

  it("CMP-4 ignores heartbeats for another node's lease and for ended leases", () => {
    const state = initialLivenessState(100)
    monitorLease(state, ONE, A, 0, 1000)
    recordHeartbeat(state, B, [ONE], 90)
    expect(findLostLeases(state, 100)).toHaveLength(1)
    monitorLease(state, TWO, A, 0, 1000)
    stopMonitoring(state, TWO)
    expect(findLostLeases(state, 2000)).toEqual([])
  })
})

describe('BatchQueue', () => {
  it('NET-5 sends every item in order, one batch at a time', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.nat({ max: 3 }), { maxLength: 60 }),
        fc.integer({ min: 1, max: 7 }),
        async (gaps, size) => {
          const got: number[] = []
          let running = 0
          const lane = new BatchQueue<number>(
            (queue) => Math.min(size, queue.length),
            async (batch) => {
              expect(++running).toBe(1)
              expect(batch.length).toBeLessThanOrEqual(size)
              await Promise.resolve()
              got.push(...batch)
              running--
            },
          )
          for (const [i, gap] of gaps.entries()) {
            lane.push(i)
            for (let k = 0; k < gap; k++) await Promise.resolve()
          }
          await new Promise((resolve) => setImmediate(resolve))
          expect(got).toEqual(gaps.map((_, i) => i))
        },
      ),
      { numRuns: 50 },
    )
  })
})

describe('journal reputation', () => {
  it("CMP-10 is the Wilson lower bound of a node's agreement rate", () => {
    expect(wilsonLowerBound(0, 0)).toBe(0)
    // Worked example of the interval: 10 of 10 at 95 %.
    expect(wilsonLowerBound(10, 10)).toBeCloseTo(0.7225, 3)
    expect(wilsonLowerBound(81, 263)).toBeCloseTo(0.2553, 3)
    expect(wilsonLowerBound(100, 100)).toBeGreaterThan(wilsonLowerBound(10, 10))
    expect(wilsonLowerBound(99, 100)).toBeLessThan(wilsonLowerBound(100, 100))
  })

  it('CMP-10 is combined with an external score by taking the higher of the two', () => {
    const database = openDatabase(':memory:', JOURNAL_MIGRATIONS)
    database.prepare("INSERT INTO conduct (node, agreed, decided) VALUES ('anna', 10, 10)").run()
    const since = new Map([
      ['anna', 0],
      ['bert', 0.6],
    ])
    const reputation = createJournalReputationSource(database, { of: (node) => since.get(node) ?? 0 })
    expect(['anna', 'bert', 'carl'].map((node) => reputation.of(node as NodeId).toFixed(2))).toEqual([
      '0.72',
      '0.60',
      '0.00',
    ])
    database.close()
  })
})
