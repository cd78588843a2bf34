import { chooseCaseCount } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { simulateImpostors } from '../../../packages/simulator/src/scenarios/impostor/scenario.ts'
import { formatImpostorReport } from '../src/simulate/impostor-report.ts'

describe('the impostor scenario', () => {
  it('BEH-4 BEH-5 detects every kind of impostor without false alarms for genuine partners', async () => {
    const report = await simulateImpostors({
      seed: 3,
      trials: chooseCaseCount(8, 20),
      messages: chooseCaseCount(5000, 30_000),
    })
    expect(report).toMatchObject({ passed: true, falseAlarms: 0 })
    const median = Object.fromEntries(report.attackers.map((one) => [one.kind, one.medianMessages]))
    expect(median).toMatchObject({ replay: 1, naive: 6, mimic: 6, 'stolen-key': 6 })
    expect(median['changed-workload']).toBeLessThan(1000)
    expect(report.attackers.every(({ trials, detected }) => detected > 0.95 * trials)).toBe(true)
    expect(formatImpostorReport(report)).toMatch(/^has the identity key +(8|20) of \1 +6$/m)
  })

  it('BEH-5 gives the same report for the same seed', async () => {
    const run = () => simulateImpostors({ seed: 4, trials: 1, messages: 100 })
    expect(await run()).toEqual(await run())
  })
})
