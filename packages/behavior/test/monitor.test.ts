import { describe, expect, it } from 'vitest'
import {
  behaviorMonitorStateSchema,
  createBehaviorMonitor,
  isLearningBaseline,
  isUnusuallySilent,
} from '../src/monitor/index.ts'
import { riskTierForScore } from '../src/monitor/profile.ts'
import { DAY, generateEvents, MINUTE, SHOP_TRAFFIC, START_TIME } from './events.ts'

function monitorOf(events: ReturnType<typeof generateEvents>, init = {}) {
  const monitor = createBehaviorMonitor(init)
  for (const [i, event] of events.entries()) {
    monitor.record(event)
    if (i % 5000 === 0) monitor.judge()
  }
  monitor.judge()
  return monitor
}

describe('the monitor', () => {
  it('MON-1 starts the profile of a new agent in the learning state', () => {
    const monitor = monitorOf(
      generateEvents('shop', START_TIME, START_TIME + 30 * MINUTE, () => SHOP_TRAFFIC),
    )
    const [profile] = monitor.profiles()
    expect(profile).toMatchObject({ agent: 'shop', tier: 1, episodes: [] })
    expect(profile && isLearningBaseline(profile)).toBe(true)
  })

  it('MON-1 resumes from saved state with identical results', () => {
    const events = generateEvents('shop', START_TIME, START_TIME + DAY, (at) =>
      at > START_TIME + 0.9 * DAY ? { perMinute: 200, types: { login_failed: 1 } } : SHOP_TRAFFIC,
    )
    const whole = monitorOf(events)
    const half = monitorOf(events.slice(0, 7000))
    const saved = behaviorMonitorStateSchema.parse(JSON.parse(JSON.stringify(half.state())))
    const resumed = createBehaviorMonitor({}, saved)
    for (const event of events.slice(7000)) resumed.record(event)
    resumed.judge()
    expect(whole.profiles()[0]?.episodes).toHaveLength(1)
    expect(resumed.state()).toEqual(whole.state())
  })

  it('MON-2 detects a flood of failed logins and reports the evidence', () => {
    const attack = START_TIME + 2 * DAY
    const events = [
      ...generateEvents('shop', START_TIME, attack, () => SHOP_TRAFFIC),
      ...generateEvents('shop', attack, attack + 20 * MINUTE, () => ({
        perMinute: 100,
        types: { login_failed: 1 },
      })),
    ]
    const [profile] = monitorOf(events).profiles()
    expect(profile?.tier).toBe(3)
    const [episode] = profile?.episodes ?? []
    expect(episode?.since).toBeGreaterThanOrEqual(attack)
    expect(episode?.since).toBeLessThan(attack + 3 * MINUTE)
    expect(episode?.evidence.failed).toBeGreaterThan(0.9)
    expect(episode?.evidence.usualFailed).toBeLessThan(0.06)
    expect(episode?.evidence.mostly?.type).toBe('login_failed')
  })

  it('MON-2 detects an attack despite a future-dated event', () => {
    const attack = START_TIME + 2 * DAY
    const end = attack + 20 * MINUTE
    const monitor = monitorOf(generateEvents('shop', START_TIME, attack, () => SHOP_TRAFFIC))
    monitor.record({ agent: 'shop', type: 'page_view', at: attack + DAY, failed: false })
    monitor.judge(attack)
    const flood = generateEvents('shop', attack + MINUTE, end, () => ({
      perMinute: 100,
      types: { login_failed: 1 },
    }))
    expect(flood.every((event) => monitor.record(event))).toBe(true)
    monitor.judge(end)
    expect(monitor.profiles()[0]).toMatchObject({ tier: 3, episodes: [{ isOver: false }] })
  })

  it('MON-2 reports no anomaly for daily and day-to-day variation', () => {
    const pattern = (at: number) => ({
      ...SHOP_TRAFFIC,
      perMinute:
        1 + 12 * Math.max(0, Math.sin(((at % DAY) / DAY) * 2 * Math.PI)) * (1 + ((at / DAY) % 3) / 3),
    })
    const found = [1, 2, 3, 4, 5].flatMap((seed) =>
      (
        monitorOf(generateEvents('shop', START_TIME, START_TIME + 10 * DAY, pattern, seed)).profiles()[0]
          ?.episodes ?? []
      ).filter(
        // The first day is needed to learn the difference between day and night.
        ({ since }) => since > START_TIME + DAY,
      ),
    )
    expect(found).toEqual([])
  })

  it('MON-2 weights the parts of the anomaly score as configured', () => {
    const events = [
      ...generateEvents('shop', START_TIME, START_TIME + DAY, () => SHOP_TRAFFIC),
      ...generateEvents('shop', START_TIME + DAY, START_TIME + DAY + 9 * MINUTE, () => ({
        ...SHOP_TRAFFIC,
        perMinute: 80,
      })),
    ]
    // The event rate is 40 % of the score by default.
    expect(monitorOf(events).profiles()[0]?.tier).toBe(1)
    expect(monitorOf(events, { weights: { rate: 1, mixture: 0, failures: 0 } }).profiles()[0]?.tier).toBe(3)
  })

  it('MON-3 maps anomaly scores to risk tiers', () => {
    expect([0.5, 0.51, 0.79, 0.8].map(riskTierForScore)).toEqual([1, 2, 2, 3])
  })

  it('MON-3 lowers the risk tier by one for each half hour without anomalies', () => {
    const attack = START_TIME + DAY
    const end = attack + 10 * MINUTE
    const tierAfter = (minutes: number) =>
      monitorOf([
        ...generateEvents('shop', START_TIME, attack, () => SHOP_TRAFFIC),
        ...generateEvents('shop', attack, end, () => ({ perMinute: 100, types: { login_failed: 1 } })),
        ...generateEvents('shop', end, end + minutes * MINUTE, () => SHOP_TRAFFIC),
      ]).profiles()[0]?.tier
    expect([tierAfter(20), tierAfter(50), tierAfter(80)]).toEqual([3, 2, 1])
  })

  it('MON-5 uses an external forecast as the minimum anomaly score, and ignores a forecast that fails', () => {
    const events = generateEvents('shop', START_TIME, START_TIME + DAY, () => SHOP_TRAFFIC)
    const tierWith = (prognose: () => number) => monitorOf(events, { prognose }).profiles()[0]?.tier
    const broken = (): number => {
      throw new Error('no forecast today')
    }
    expect([() => 0.9, () => 0.2, () => Number.NaN, broken].map(tierWith)).toEqual([3, 1, 1, 1])
  })

  it('MON-1 reports an agent as silent after an hour without events', () => {
    const [profile] = monitorOf(
      generateEvents('shop', START_TIME, START_TIME + DAY, () => SHOP_TRAFFIC),
    ).profiles()
    if (profile === undefined) throw new Error('expected a profile')
    expect(isUnusuallySilent(profile, START_TIME + DAY + 50 * MINUTE)).toBe(false)
    expect(isUnusuallySilent(profile, START_TIME + DAY + 70 * MINUTE)).toBe(true)
  })

  it('MON-1 bounds the number of distinct event types', () => {
    const monitor = createBehaviorMonitor()
    for (let i = 0; i < 5000; i++) {
      monitor.record({ agent: '__proto__', type: `type ${i}`, at: START_TIME + i, failed: false })
    }
    monitor.judge()
    const [profile] = monitor.profiles()
    expect(profile?.steps[0]?.types.length).toBeLessThan(250)
    expect(profile?.events).toBe(5000)
  })
})
