import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  anomalyScore,
  applyObservation,
  initialTrustState,
  isolateAfterProof,
  mayWork,
  nextZone,
  type Observation,
  reputationOf,
  successRateLowerBound,
  type TrustState,
  trustStateAt,
} from '../src/index.ts'

const DAY = 24 * 3_600_000

/** Applies the same observation several times. */
function after(state: TrustState, observation: Observation, times: number, now: number): TrustState {
  let next = state
  for (let i = 0; i < times; i++) next = applyObservation(next, observation, now)
  return next
}
const count = fc.double({ min: 0, max: 500, noNaN: true })
const tally = fc.record({ good: count, bad: count })

describe('reputation', () => {
  it('TRU-1 starts low and rises with good work', () => {
    const { evidence } = initialTrustState(0)
    expect(reputationOf(evidence)).toBeCloseTo(0.05, 6)
    let state = initialTrustState(0)
    let last = 0
    for (let i = 0; i < 30; i++) {
      state = applyObservation(applyObservation(state, 'finished', 0), 'right', 0)
      const reputation = reputationOf(state.evidence)
      expect(reputation).toBeGreaterThan(last)
      last = reputation
    }
    expect(last).toBeGreaterThan(0.9)
  })

  it('TRU-1 never falls with a good observation or rises with a bad one', async () => {
    await fc.assert(
      fc.property(tally, ({ good, bad }) => {
        const share = successRateLowerBound({ good, bad })
        expect(successRateLowerBound({ good: good + 1, bad })).toBeGreaterThanOrEqual(share - 1e-8)
        expect(successRateLowerBound({ good, bad: bad + 1 })).toBeLessThanOrEqual(share + 1e-8)
      }),
    )
  })

  it('TRU-1 weighs completion 0.4, accuracy 0.3, uptime 0.2 and participation 0.1', () => {
    const all = { good: 1e6, bad: 0 }
    const none = { good: 0, bad: 1e6 }
    const only = (criterion: string) =>
      reputationOf({
        at: 0,
        completion: none,
        accuracy: none,
        uptime: none,
        participation: none,
        [criterion]: all,
      })
    expect(['completion', 'accuracy', 'uptime', 'participation'].map((one) => +only(one).toFixed(3))).toEqual(
      [0.4, 0.3, 0.2, 0.1],
    )
  })
})

describe('trust zones', () => {
  it('TRU-2 follow the anomaly score, with hysteresis', () => {
    expect((['trusted', 'monitored', 'quarantined'] as const).map((zone) => nextZone(zone, 0.5))).toEqual([
      'trusted',
      'monitored',
      'quarantined',
    ])
    expect([0.29, 0.81, 0.96].map((anomaly) => nextZone('monitored', anomaly))).toEqual([
      'trusted',
      'monitored',
      'quarantined',
    ])
    expect(nextZone('isolated', 0)).toBe('isolated')
  })

  it('TRU-2 start at monitored and reach trusted after eleven right results', () => {
    expect(after(initialTrustState(0), 'right', 10, 0).zone).toBe('monitored')
    expect(after(initialTrustState(0), 'right', 11, 0).zone).toBe('trusted')
  })

  it('TRU-2 quarantine a node for a week after a wrong result, however good its record', () => {
    const faulty = applyObservation(after(initialTrustState(0), 'right', 1000, 0), 'wrong', 0)
    expect(faulty.zone).toBe('quarantined')
    expect(mayWork(faulty)).toBe(false)
    const until = faulty.until as number
    expect(until / DAY).toBeGreaterThan(6.9)
    expect(until / DAY).toBeLessThan(7)
    // Results of tasks that were already assigned do not shorten the quarantine.
    expect(trustStateAt(after(faulty, 'right', 100, 1), until - 1).zone).toBe('quarantined')
    const back = trustStateAt(faulty, until)
    expect(back).toMatchObject({ zone: 'monitored', since: until, until: null })
    expect(after(back, 'right', 13, until).zone).toBe('monitored')
    expect(after(back, 'right', 14, until).zone).toBe('trusted')
  })

  it('TRU-2 never quarantine a node for being late or absent, or for declining tasks', async () => {
    const harmless = fc.constantFrom<Observation>('finished', 'late', 'absent', 'declined', 'right')
    await fc.assert(
      fc.property(fc.array(fc.tuple(harmless, fc.nat(DAY)), { maxLength: 100 }), (seen) => {
        let now = 0
        let state = initialTrustState(now)
        for (const [observation, pause] of seen) {
          now += pause
          state = applyObservation(state, observation, now)
        }
        expect(mayWork(state)).toBe(true)
      }),
    )
  })

  it('TRU-2 isolate a node for four weeks after a proof, regardless of later results', () => {
    const state = isolateAfterProof(initialTrustState(0), 0)
    expect(state.zone).toBe('isolated')
    expect(trustStateAt(after(state, 'right', 100, 0), 27 * DAY).zone).toBe('isolated')
    expect(trustStateAt(state, 28 * DAY).zone).toBe('monitored')
  })

  it("TRU-2 record when a node's trust actually expired, not when the expiry was noticed", () => {
    const trusted = after(initialTrustState(0), 'right', 20, 0)
    const [early, late] = [20, 40].map((days) => trustStateAt(trusted, days * DAY))
    expect(early?.zone).toBe('monitored')
    expect(Math.abs((early?.since ?? 0) - (late?.since ?? DAY))).toBeLessThanOrEqual(1000)
  })

  it('TRU-2 do not depend on how often the state is queried', async () => {
    const any = fc.constantFrom<Observation>('right', 'right', 'right', 'wrong', 'finished')
    const events = fc.array(fc.tuple(any, fc.nat(3 * DAY)), { maxLength: 60 })
    await fc.assert(
      fc.property(events, (seen) => {
        let now = 0
        let [watched, unwatched] = [initialTrustState(0), initialTrustState(0)]
        for (const [observation, pause] of seen) {
          watched = trustStateAt(watched, now + pause / 2)
          now += pause
          watched = applyObservation(watched, observation, now)
          unwatched = applyObservation(unwatched, observation, now)
          expect(watched.zone).toBe(unwatched.zone)
          expect(anomalyScore(watched.evidence.accuracy)).toBeCloseTo(
            anomalyScore(unwatched.evidence.accuracy),
            6,
          )
        }
      }),
    )
  })
})
