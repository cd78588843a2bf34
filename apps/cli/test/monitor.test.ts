import { describe, expect, it } from 'vitest'
import { formatParseErrors, formatSourceReport } from '../src/commands/monitor/report.ts'

const at = Date.UTC(2026, 11, 20, 10, 5)
const episode = {
  since: at,
  until: at + 600_000,
  isOver: false,
  tier: 3 as const,
  evidence: {
    score: 1,
    rate: 1,
    mixture: 1,
    failures: 1,
    events: 798,
    usualEvents: 11.2,
    failed: 0.941,
    usualFailed: 0.004,
    newTypes: ['plugin\u001b[2J'],
    mostly: { type: 'login_failed', share: 0.941, usualShare: 0.04 },
  },
}
const report = { source: 'shop', tier: 3 as const, events: 1000, last: at }

describe('the output of askee monitor', () => {
  it('MON-4 shows an anomalous source with its start time and reasons', () => {
    expect(formatSourceReport({ ...report, state: 'odd', odd: [episode] })).toEqual([
      'shop: very odd since 2026-12-20 10:05 UTC, last at 2026-12-20 10:15 UTC',
      '  798 events in 5 minutes, usually 11',
      '  94 % failed, usually below 1 %',
      '  94 % are login_failed, usually 4 %',
      '  never seen before: plugin\\u{1b}[2J',
    ])
  })

  it('MON-4 lists earlier anomalous episodes', () => {
    const odd = [{ ...episode, isOver: true, evidence: { ...episode.evidence, mixture: 0, newTypes: [] } }]
    expect(formatSourceReport({ ...report, state: 'usual', odd })).toEqual([
      'shop: as usual',
      '  was odd 2026-12-20 10:05 UTC to 2026-12-20 10:15 UTC: 798 events in 5 minutes, usually 11; 94 % failed, usually below 1 %',
    ])
  })

  it('MON-4 lists the first invalid lines and counts the rest', () => {
    const first = [{ line: 7, why: 'it has no "type"' }]
    expect(formatParseErrors({ file: 'a.jsonl', count: 3, first })).toEqual([
      'a.jsonl:7: it has no "type"',
      'a.jsonl: and 2 more lines like these',
    ])
  })
})
