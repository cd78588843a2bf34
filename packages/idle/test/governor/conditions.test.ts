import { chooseCaseCount } from '@askee/core/testing'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  evaluateRules,
  initialGovernorState,
  observeSignals,
  stepGovernorState,
} from '../../src/governor/index.ts'
import { DEFAULT_RULES, mergeSpans, type Rules, UNATTENDED_RULES } from '../../src/governor/rules/index.ts'
import { type MachineActivitySignals, signalsWithoutUser, unknownSignals } from '../../src/profile/index.ts'

const MINUTE = 60_000
/** A Monday at noon, in local time. */
const NOON = new Date(2026, 0, 5, 12).getTime()
/** Signals of an idle machine whose user left an hour ago. */
const AWAY: MachineActivitySignals = {
  at: NOON,
  input: NOON - 60 * MINUTE,
  processor: 2,
  network: 0,
  memory: 40,
  battery: 'mains',
  temperature: 50,
  metered: false,
  programs: [],
}

/** Codes of the blocking reasons after these readings, taken ten seconds apart. */
function objections(
  rules: Rules,
  ...readings: readonly Partial<MachineActivitySignals>[]
): readonly string[] {
  let observed = observeSignals(undefined, { ...AWAY, ...readings[0] }, rules)
  let now = observed.signals.at
  for (const look of readings.slice(1)) {
    now += 10_000
    observed = observeSignals(observed, { ...AWAY, at: now, ...look }, rules)
    now = observed.signals.at
  }
  const { safety, rules: reports } = evaluateRules(observed, rules, now)
  return [...safety, ...reports].filter(({ action }) => action !== 'work').map(({ code }) => code)
}

describe('rule evaluation', () => {
  it.each<[string, Partial<MachineActivitySignals>, Partial<Rules>, readonly string[]]>([
    ['away and quiet', {}, {}, []],
    ['input nine minutes ago', { input: NOON - 9 * MINUTE }, {}, ['rules/user-active']],
    ['input ten minutes ago', { input: NOON - 10 * MINUTE }, {}, []],
    ['input that cannot be seen', { input: null }, {}, ['rules/input-unknown']],
    ['nobody at any screen', { input: 'nobody' }, {}, []],
    ['others take 20 % of the processor', { processor: 20 }, {}, ['rules/processor-busy']],
    ['others take 19 %', { processor: 19 }, {}, []],
    ['a download', { network: 12 }, {}, ['rules/network-busy']],
    ['memory in use', { memory: 80 }, {}, ['rules/memory-full']],
    ['battery at 29 %', { battery: 29 }, {}, ['rules/battery-low']],
    ['battery at 30 %', { battery: 30 }, {}, []],
    ['a hot processor', { temperature: 80 }, {}, ['safety/hot']],
    ['a phone as network', { metered: true }, {}, ['rules/metered']],
    ['the same, allowed', { metered: true }, { metered: 'work' }, []],
    ['a game', { programs: ['steam'] }, { programs: ['steam'] }, ['rules/program']],
    ['outside the hours', {}, { hours: [{ from: 0, to: 60 }] }, ['rules/hours']],
    ['no work while away', {}, { away: 0, here: 25 }, ['rules/only-while-here']],
    ['work beside the person', { input: NOON - 5000 }, { here: 25 }, []],
    ['the same, at a touch', { input: NOON - 2000 }, { here: 25 }, ['rules/touched']],
    ['a threshold that is off', { processor: 99 }, { processor: null }, []],
    ['nothing known of the machine', { ...unknownSignals(NOON), input: NOON - 60 * MINUTE }, {}, []],
  ])('GOV-1 reports the expected reasons for %s', (_, signals, rules, codes) => {
    expect(objections({ ...DEFAULT_RULES, ...rules }, signals)).toEqual(codes)
  })

  it('GOV-1 lets a machine with the unattended rules work at once, even under heavy load', () => {
    const busy = { ...signalsWithoutUser(NOON), processor: 100, network: 900, memory: 95, metered: true }
    expect(objections(UNATTENDED_RULES, busy)).toEqual([])
  })

  it('GOV-4 gives no end for a metered line until it is no longer metered', () => {
    const endOf = (observed: ReturnType<typeof observeSignals>) =>
      evaluateRules(observed, DEFAULT_RULES, observed.signals.at).rules.find(
        ({ code }) => code === 'rules/metered',
      )?.until
    const metered = observeSignals(undefined, { ...AWAY, metered: true }, DEFAULT_RULES)
    const unmetered = observeSignals(metered, { ...AWAY, at: NOON + 10_000 }, DEFAULT_RULES)
    expect([endOf(metered), endOf(unmetered)]).toEqual([null, NOON + MINUTE])
  })

  it('GOV-3 resumes work only after a signal has stayed well below its threshold for a minute', () => {
    const hot = (...degrees: readonly number[]): readonly string[] =>
      objections(DEFAULT_RULES, ...degrees.map((temperature) => ({ temperature })))
    expect(hot(80, 79, 78, 77, 76, 79, 78, 77, 76, 76, 76)).toEqual(['safety/hot'])
    expect(hot(80, 74, 74, 74, 74, 74)).toEqual(['safety/hot'])
    expect(hot(80, 74, 74, 74, 74, 74, 74)).toEqual([])
    // Other programs must have been quiet for five minutes.
    const quiet = { at: NOON + 5 * MINUTE - 1 }
    expect(objections(DEFAULT_RULES, { processor: 50 }, quiet)).toEqual(['rules/processor-busy'])
    expect(objections(DEFAULT_RULES, { processor: 50 }, { at: NOON + 5 * MINUTE })).toEqual([])
  })

  it('GOV-4 stops tasks that have been frozen for ten minutes', () => {
    const actions = [0, 9, 10].map((minutes) => {
      const at = NOON + minutes * MINUTE
      const before = observeSignals(undefined, { ...AWAY, input: NOON }, DEFAULT_RULES)
      const observed = observeSignals(before, { ...AWAY, at, input: at }, DEFAULT_RULES)
      return evaluateRules(observed, DEFAULT_RULES, at).rules[0]?.action
    })
    expect(actions).toEqual(['freeze', 'freeze', 'stop'])
  })

  it('GOV-4 explains its decision for every combination of signals, consents and overrides', async () => {
    const number = (...values: readonly number[]) => fc.constantFrom(null, ...values)
    const signals: fc.Arbitrary<MachineActivitySignals> = fc.record({
      at: fc.constant(NOON),
      input: fc.constantFrom(null, 'nobody' as const, NOON, NOON - 11 * MINUTE),
      processor: number(0, 19, 20, 100),
      network: number(0, 1, 50),
      memory: number(10, 80),
      battery: fc.constantFrom(null, 'mains' as const, 10, 30, 100),
      temperature: number(40, 80),
      metered: fc.constantFrom(null, true, false),
      programs: fc.constantFrom(null, [], ['steam']),
    })
    const rules: fc.Arbitrary<Rules> = fc.record({
      hours: fc.constantFrom([], [{ from: 0, to: 60 }], DEFAULT_RULES.hours).map(mergeSpans),
      away: fc.constantFrom(0, 50),
      here: fc.constantFrom(0, 25),
      awayAfter: fc.constant(10),
      processor: fc.constantFrom(null, 20),
      processorFor: fc.constant(5),
      network: fc.constantFrom(null, 1),
      networkFor: fc.constant(5),
      memory: fc.constantFrom(null, 80),
      battery: fc.constantFrom(null, 30),
      temperature: fc.constantFrom(null, 80),
      metered: fc.constantFrom('work', 'wait'),
      programs: fc.constantFrom([], ['steam']),
    })
    const none = { until: null, measured: null, threshold: null, action: 'stop' } as const
    const revoked = fc.constantFrom([], [{ ...none, code: 'consent/none' }])
    const stopped = fc.constantFrom([], [{ ...none, code: 'stop/paranoid' }])
    const override = fc.constantFrom(null, 'pause' as const, 'finish' as const, 'run' as const)
    const running = fc.constantFrom(0, 2)
    await fc.assert(
      fc.property(
        signals,
        rules,
        revoked,
        stopped,
        override,
        running,
        (signals, rules, consent, stop, override, running) => {
          const judged = evaluateRules(observeSignals(undefined, signals, rules), rules, NOON)
          const now = NOON
          const given = {
            pause: { type: 'pause', since: now, until: null },
            finish: { type: 'finish', since: now },
            run: { type: 'run', since: now, until: now + MINUTE },
          } as const
          let state = initialGovernorState(override === null ? null : given[override], now)
          for (const [source, reasons] of [
            ['consent', consent],
            ['stop', stop],
            ['safety', judged.safety],
            ['rules', judged.rules],
          ] as const) {
            state = stepGovernorState(state, { type: 'Report', now, source, reasons }).state
          }
          const { verdict } = stepGovernorState(state, { type: 'Run', now, running }).state
          const objecting = judged.rules.some(({ action }) => action !== 'work')
          // The blocking source with the highest precedence determines the state.
          const highest = [
            [consent.length > 0, 'unused', 'consent'],
            [stop.length > 0, 'paused', 'stop'],
            [override === 'pause', 'paused', 'person'],
            [override === 'finish', running > 0 ? 'finishing' : 'paused', 'person'],
            [judged.safety.length > 0, 'waiting', 'safety'],
            [objecting && override !== 'run', 'waiting', 'rules'],
            [running === 0, 'waiting', undefined],
            [true, 'working', undefined],
          ].find(([isSo]) => isSo)
          expect(verdict.reasons.length).toBeGreaterThan(0)
          expect(verdict.state).toBe(highest?.[1])
          if (highest?.[2] !== undefined) expect(verdict.reasons[0].source).toBe(highest[2])
          if (verdict.state === 'working') expect(verdict.admitted).toBe('all')
        },
      ),
      { seed: 11, numRuns: chooseCaseCount(1000, 5000) },
    )
  })
})
