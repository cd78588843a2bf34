import { silentLogger } from '@askee/core'
import { evaluateTrafficCap } from '@askee/idle/governor'
import { parseRulesFile } from '@askee/idle/governor/rules'
import { describe, expect, it } from 'vitest'
import { openTrafficLedger } from '../../../src/features/governor/traffic.ts'

describe('the monthly traffic', () => {
  it('GOV-3 survives a crash, stops work at the cap, and starts from zero in the next month', () => {
    const newYear = new Date(2027, 0).getTime()
    const stored = {}
    let [now, bytes] = [newYear - 1, 0.7e9]
    const file = {
      read: () => ({ ...stored }),
      write: (months: object) => void Object.assign(stored, months),
    }
    const clock = { now: () => now, monotonic: () => 0 }
    const open = () => openTrafficLedger({ clock, logger: silentLogger, file, transferred: () => bytes })
    let ledger = open()
    const reasons = () => evaluateTrafficCap(parseRulesFile('traffic: 1 GB'), ledger.update().monthBytes, now)
    expect(reasons()).toEqual([])
    ledger = open()
    bytes = 0.3e9
    expect(reasons()).toMatchObject([{ code: 'rules/traffic-cap', action: 'stop', until: newYear }])
    now = newYear
    bytes += 5
    expect(reasons()).toEqual([])
    expect(ledger.update()).toEqual({ monthBytes: 5, previousMonthBytes: 1e9, totalBytes: 1e9 + 5 })
  })
})
