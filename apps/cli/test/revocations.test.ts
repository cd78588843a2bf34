import { describe, expect, it } from 'vitest'
import {
  judgeRevocations,
  quantiles,
  type RevocationRound,
} from '../../../packages/simulator/src/scenarios/revoke/report.ts'
import { formatRevocationReport } from '../src/simulate/revocation-report.ts'

const ROUND: RevocationRound = {
  worker: 'w',
  killMs: 20,
  meshMs: 300,
  eraseMs: 40,
  filesBefore: 3,
  filesAfter: 0,
  traces: 0,
  processesBefore: 1,
  processesAfter: 0,
  acceptedBefore: 4,
  isRecorded: true,
}

function verdict(change: Partial<RevocationRound>, accused = 0): boolean {
  const rounds = [ROUND, { ...ROUND, ...change }]
  const setting = { nodes: 3, executor: 'native', load: 1, wallSeconds: 1 }
  return judgeRevocations(setting, rounds, { lostLeases: {}, accused }).passed
}

describe('the verdict of the revocation scenario', () => {
  it('CON-5 passes only if revocation is fast, leaves no data and accuses no node', () => {
    expect(verdict({})).toBe(true)
    for (const change of [
      { killMs: 100 },
      { meshMs: 30_000 },
      { filesAfter: 1 },
      { traces: 1 },
      { processesAfter: 1 },
      { isRecorded: false },
    ]) {
      expect([change, verdict(change)]).toEqual([change, false])
    }
    expect(verdict({}, 1)).toBe(false)
  })

  it('CON-5 fails a run in which, before the revocation, no files or processes existed or a node rejected the token', () => {
    expect(verdict({ filesBefore: 0 })).toBe(false)
    expect(verdict({ processesBefore: 0 })).toBe(false)
    expect(verdict({ acceptedBefore: 3 })).toBe(false)
    // Without a process list, the other probes still decide.
    expect(verdict({ processesBefore: null, processesAfter: null })).toBe(true)
  })

  it('CON-5 lists exactly the conditions that were not met', () => {
    const setting = { nodes: 3, executor: 'native', load: 35, wallSeconds: 1 }
    const rounds = [{ ...ROUND, killMs: 208, traces: 1 }]
    const text = formatRevocationReport(judgeRevocations(setting, rounds, { lostLeases: {}, accused: 0 }))
    expect(text.split('NOT held:\n')[1]?.split('\n')).toEqual([
      'Files of a revoked consent were left.',
      expect.stringMatching(/^Killing the work took 208 ms; the limit is 100 ms\./),
    ])
  })

  it('CON-5 uses nearest-rank quantiles, so the 99th percentile of fifty values is the largest', () => {
    const fifty = Array.from({ length: 50 }, (_, i) => i + 1)
    expect(quantiles(fifty)).toEqual({ p50: 25, p99: 50, max: 50 })
    const report = judgeRevocations({ nodes: 3, executor: 'native', load: 1, wallSeconds: 1 }, [ROUND], {
      lostLeases: { 'consent/revoked': 2 },
      accused: 0,
    })
    expect(formatRevocationReport(report)).toContain('2 consent/revoked')
  })
})
