import { seededRandom } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import {
  addKeyUse,
  EMPTY_KEY_USAGE,
  type KeyUsageStatistics,
} from '../../../src/features/keys/usage-monitor.ts'

const MINUTE = 60_000
const HOUR = 60 * MINUTE
const DAY = 24 * HOUR
const START = Date.UTC(2026, 0, 5)
const GRANT = 'a consent was given'
const textsOf = ({ alarms }: KeyUsageStatistics): string[] => alarms.map(({ text }) => text)

describe('the key usage monitor', () => {
  it('KEY-4 raises an alarm when a key is used while the user is away, even on its first use', () => {
    const once = addKeyUse(EMPTY_KEY_USAGE, GRANT, START, START - 3 * HOUR)
    expect(textsOf(once)).toEqual([
      'a consent was given while nobody had touched this computer for 180 minutes',
    ])
    // Unknown input is no evidence, and on an unattended machine no user can be away.
    for (const input of [START - MINUTE, null, 'nobody'] as const)
      expect(textsOf(addKeyUse(EMPTY_KEY_USAGE, GRANT, START, input))).toEqual([])
  })

  it('KEY-4 raises only one alarm for a user who always works remotely', () => {
    let known = EMPTY_KEY_USAGE
    for (let day = 0; day < 5; day++) known = addKeyUse(known, GRANT, START + day * DAY, START - DAY)
    expect(textsOf(known)).toHaveLength(1)
    expect(textsOf(addKeyUse(known, GRANT, START + 12 * DAY, START + 12 * DAY))).toEqual([])
  })

  it('KEY-4 raises an alarm when keys are used far more often in one hour than ever before', () => {
    let known = EMPTY_KEY_USAGE
    for (let use = 0; use < 200; use++) known = addKeyUse(known, GRANT, START + use, START)
    expect(textsOf(known)).toEqual([
      'your keys were used 21 times within an hour, and never more than 0 times before',
    ])
    // The second such burst is normal.
    for (let use = 0; use < 200; use++) known = addKeyUse(known, GRANT, START + DAY + use, START + DAY)
    expect(textsOf(known)).toHaveLength(1)
  })

  it('KEY-4 raises no false alarm in ten years of normal use', () => {
    const random = seededRandom(5)
    let known = EMPTY_KEY_USAGE
    let alarms = 0
    for (let hour = 0; hour < 10 * 365 * 24; hour++) {
      const at = START + hour * HOUR
      for (let use = random.below(200) === 0 ? 1 + random.below(6) : 0; use > 0; use--) {
        const next = addKeyUse(known, GRANT, at + use * MINUTE, at)
        alarms += next.alarms.filter((one) => !known.alarms.includes(one)).length
        known = next
      }
    }
    expect(alarms).toBe(0)
  })
})
