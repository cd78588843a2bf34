import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  type GovernorEvent,
  type GovernorState,
  initialGovernorState,
  type ReportedReason,
  stepGovernorState,
} from '../../src/governor/index.ts'

const HOUR = 3_600_000
const NONE = { until: null, measured: null, threshold: null }
const NO_WORK: ReportedReason = { ...NONE, code: 'work/none', action: 'wait' }
const HELD: ReportedReason = { ...NONE, code: 'safety/log-held', action: 'finish' }
const BUSY: ReportedReason = { ...NONE, code: 'rules/user-active', action: 'stop' }
const TOUCHED: ReportedReason = { ...NONE, code: 'rules/touched', action: 'freeze' }
const AWAY: ReportedReason = { ...NONE, code: 'rules/away', action: 'work' }
const UNUSED: ReportedReason = { ...NONE, code: 'consent/none', action: 'stop' }

function after(...events: readonly GovernorEvent[]): GovernorState {
  return events.reduce((state, event) => stepGovernorState(state, event).state, initialGovernorState(null, 0))
}
const stateAfter = (...events: readonly GovernorEvent[]): string => after(...events).verdict.state

describe('the governor state machine', () => {
  it('GOV-4 ranks reasons by source: consent, stop, person, safety, rules, work', () => {
    const all: GovernorEvent[] = [
      { type: 'Report', now: 1, source: 'work', reasons: [NO_WORK] },
      { type: 'Report', now: 2, source: 'rules', reasons: [BUSY] },
      { type: 'Report', now: 3, source: 'safety', reasons: [HELD] },
      { type: 'Pause', now: 4, until: HOUR },
      {
        type: 'Report',
        now: 5,
        source: 'stop',
        reasons: [{ ...NONE, code: 'stop/paranoid', action: 'stop' }],
      },
      { type: 'Report', now: 6, source: 'consent', reasons: [UNUSED] },
    ]
    const first = all.map((_, i) => after(...all.slice(0, i + 1)).verdict.reasons[0]?.code)
    expect(first).toEqual([
      'work/none',
      'rules/user-active',
      'safety/log-held',
      'person/paused',
      'stop/paranoid',
      'consent/none',
    ])
    expect(after(...all).verdict.reasons.map(({ since }) => since)).toEqual([6, 5, 4, 3, 2])
  })

  it('GOV-4 reports the current state with its expected end time', () => {
    const run: GovernorEvent = { type: 'Run', now: 1, running: 1 }
    const finish: GovernorEvent = { type: 'Finish', now: 2 }
    expect(after().verdict.reasons).toMatchObject([{ code: 'work/none', action: 'wait' }])
    expect(stateAfter()).toBe('waiting')
    expect(stateAfter(run)).toBe('working')
    expect(stateAfter(run, finish)).toBe('finishing')
    expect(stateAfter(run, finish, { type: 'Run', now: 3, running: 0 })).toBe('paused')
    expect(stateAfter({ type: 'Report', now: 1, source: 'consent', reasons: [UNUSED] })).toBe('unused')
    const paused = after(run, { type: 'Pause', now: 5, until: HOUR })
    expect(paused.verdict).toMatchObject({ state: 'paused', since: 5, until: HOUR, next: HOUR })
    expect(stepGovernorState(paused, { type: 'Look', now: HOUR })).toMatchObject({
      state: { wish: null, verdict: { state: 'working', reasons: [{ code: 'work/running' }] } },
      effects: [{ type: 'admit', work: 'all' }, { type: 'remember', wish: null }, { type: 'tell' }],
    })
  })

  it('GOV-4 ignores the rules during a run-anyway override, but still obeys safety limits and consents', () => {
    const run: GovernorEvent = { type: 'Run', now: 1, running: 1 }
    const busy: GovernorEvent = { type: 'Report', now: 2, source: 'rules', reasons: [BUSY] }
    const anyway: GovernorEvent = { type: 'RunAnyway', now: 3, until: HOUR }
    expect(after(run, busy).verdict).toMatchObject({ state: 'waiting', admitted: 'nothing' })
    const running = after(run, busy, anyway)
    expect(running.verdict).toMatchObject({ state: 'working', admitted: 'all', until: null })
    expect(running.verdict.reasons).toMatchObject([
      { code: 'person/run-anyway', until: HOUR, action: 'work' },
    ])
    const held: GovernorEvent = { type: 'Report', now: 4, source: 'safety', reasons: [HELD] }
    expect(stepGovernorState(running, held).state.verdict).toMatchObject({
      admitted: 'begun',
      reasons: [{ code: HELD.code }, {}],
    })
    expect(stepGovernorState(running, { type: 'Look', now: HOUR }).state.verdict).toMatchObject({
      admitted: 'nothing',
      reasons: [{ code: BUSY.code }],
    })
  })

  it('GOV-4 lifts a battery limit for an override, but not "only when plugged in"', () => {
    const admittedAt = (threshold: number) =>
      after(
        {
          type: 'Report',
          now: 1,
          source: 'rules',
          reasons: [{ ...BUSY, code: 'rules/battery-low', threshold }],
        },
        { type: 'RunAnyway', now: 2, until: HOUR },
      ).verdict.admitted
    expect([admittedAt(50), admittedAt(100)]).toEqual(['all', 'nothing'])
  })

  it.each(['rules/traffic-cap', 'rules/metered'] as const)(
    'GOV-4 keeps %s on request, also while tasks finish',
    (code) => {
      const admitted = (keepTrafficRules: boolean) =>
        after(
          { type: 'Run', now: 1, running: 1 },
          { type: 'RunAnyway', now: 2, until: HOUR, keepTrafficRules },
          { type: 'Finish', now: 3 },
          { type: 'Report', now: 4, source: 'rules', reasons: [{ ...BUSY, code }] },
        ).verdict.admitted
      expect([admitted(false), admitted(true)]).toEqual(['begun', 'nothing'])
    },
  )

  it('GOV-4 keeps ignoring the rules for running tasks when a finish command follows a run-anyway command', () => {
    const finishing = after(
      { type: 'Run', now: 1, running: 1 },
      { type: 'Report', now: 2, source: 'rules', reasons: [BUSY] },
      { type: 'RunAnyway', now: 3, until: HOUR },
      { type: 'Finish', now: 4 },
    )
    expect(finishing.verdict).toMatchObject({
      state: 'finishing',
      admitted: 'begun',
      reasons: [{ code: 'person/finishing' }, { code: 'person/run-anyway', until: HOUR }],
    })
    const later = stepGovernorState(finishing, { type: 'Look', now: HOUR }).state
    expect(later.verdict).toMatchObject({ admitted: 'nothing', reasons: [{}, { code: BUSY.code }] })
    const done = stepGovernorState(finishing, { type: 'Run', now: 5, running: 0 }).state
    expect(done.verdict.reasons).toMatchObject([{ code: 'person/finished' }])
  })

  it('GOV-4 does not extend a pause when the clock is set back', () => {
    const paused = after({ type: 'Pause', now: 10 * HOUR, until: 11 * HOUR }, { type: 'Look', now: 2 * HOUR })
    expect(paused.verdict.until).toBe(3 * HOUR)
  })

  it('GOV-4 permits only the work that the strictest reason allows', async () => {
    const now = fc.nat(10)
    const source = fc.constantFrom('consent', 'stop', 'safety', 'rules', 'work')
    const event: fc.Arbitrary<GovernorEvent> = fc.oneof(
      fc.record({ type: fc.constant('Pause'), now, until: fc.option(fc.nat(12)) }),
      fc.record({ type: fc.constantFrom('Finish', 'Resume', 'Look'), now }),
      fc.record({ type: fc.constant('RunAnyway'), now, until: fc.nat(12) }),
      fc.record({ type: fc.constant('Run'), now, running: fc.nat(2) }),
      fc.record({
        type: fc.constant('Report'),
        now,
        source,
        reasons: fc.subarray([NO_WORK, HELD, BUSY, TOUCHED, AWAY, UNUSED]),
      }),
    )
    await fc.assert(
      fc.property(fc.array(event, { maxLength: 12 }), (events) => {
        let state = initialGovernorState(null, 0)
        let admitted: string = state.verdict.admitted
        for (const one of events) {
          const { state: next, effects } = stepGovernorState(state, one)
          for (const effect of effects) if (effect.type === 'admit') admitted = effect.work
          const acts = next.verdict.reasons.map(({ action }) => action)
          const left = acts.includes('finish') ? 'begun' : 'all'
          const strictest = acts.includes('stop') ? 'nothing' : acts.includes('freeze') ? 'frozen' : left
          expect(acts.length).toBeGreaterThan(0)
          expect([admitted, next.verdict.admitted]).toEqual([strictest, strictest])
          const isTold = effects.some(({ type }) => type === 'tell')
          expect(isTold).toBe(JSON.stringify(next.verdict) !== JSON.stringify(state.verdict))
          state = next
        }
      }),
      { seed: 10, numRuns: 500 },
    )
  })
})
