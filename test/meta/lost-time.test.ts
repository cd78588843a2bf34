import { describe, expect, it } from 'vitest'
import { estimateLostCpuTime, type ProgressSample } from '../bench/lost-time.ts'

const INTERRUPTED_AT = 52_000

/**
 * Builds a task's progress reports, five CPU seconds apart. The task uses 7 units of fuel per millisecond, and loses `lost`
 * milliseconds of work when it is interrupted.
 */
function reports(lost: number, count = 30): ProgressSample[] {
  return Array.from({ length: count }, (_, index) => {
    const cpuTime = 5_000 * (index + 1)
    return { cpuTime, fuel: 7 * (cpuTime > INTERRUPTED_AT ? cpuTime - lost : cpuTime) }
  })
}

describe('the lost CPU time that the benchmark M-20 reports', () => {
  it.for([0, 1_500, 30_000, INTERRUPTED_AT])('equals a loss of %i ms', (lost) => {
    expect(estimateLostCpuTime(reports(lost), INTERRUPTED_AT)).toBeCloseTo(lost)
  })

  it('ignores a late report from before the interruption', () => {
    const late = { cpuTime: INTERRUPTED_AT + 200, fuel: 7 * INTERRUPTED_AT }
    expect(estimateLostCpuTime(reports(30_000).toSpliced(10, 0, late), INTERRUPTED_AT)).toBeCloseTo(30_000)
  })

  it('is undefined until the task has caught up', () => {
    expect(estimateLostCpuTime(reports(30_000, 16), INTERRUPTED_AT)).toBeUndefined()
  })
})
