import { describe, expect, it } from 'vitest'
import { findExceededPressureThresholds, nextBackoffPercent } from '../../src/governor/index.ts'

const QUIET = { late: 1, memory: 0 }
const LATE = { late: 5, memory: 0 }

describe('backoff under system pressure', () => {
  it('GOV-6 halves the CPU share under pressure, and restores it gradually', () => {
    let share = 100
    const shares = [LATE, LATE, QUIET, QUIET].map((pressure) => {
      share = nextBackoffPercent(share, pressure)
      return share
    })
    expect(shares).toEqual([50, 25, 30, 35])
  })

  it('GOV-6 keeps the CPU share above zero and within the allowed maximum', () => {
    const after = (pressure: typeof LATE): number =>
      Array(100)
        .fill(pressure)
        .reduce((share: number) => nextBackoffPercent(share, pressure), 50)
    expect([after(LATE), after(QUIET)]).toEqual([5, 100])
  })

  it('GOV-6 GOV-2 does not back off when the pressure is unknown', () => {
    expect(findExceededPressureThresholds({ late: null, memory: null })).toEqual([])
    expect(findExceededPressureThresholds({ late: 9, memory: 10 })).toEqual(['late', 'memory'])
  })
})
