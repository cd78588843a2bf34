import type { TrustHistoryView } from '@askee/client'
import { describe, expect, it } from 'vitest'
import { formatTrustHistory } from '../src/commands/trust/trust.ts'

const KNOWN: TrustHistoryView = {
  ...{ node: '12D3KooWAnna', zone: 'trusted', since: 0, until: null, reputation: 0.8, changes: [] },
  asked: null,
  seen: { right: 6, wrong: 0, finished: 6, late: 0, absent: 0, declined: 0 },
}

describe('the output of askee trust show', () => {
  it('TRU-3 CLI-1 lists the evidence: own results, reports of peers and a fraud proof', () => {
    const format = (more: Partial<TrustHistoryView>) => formatTrustHistory({ ...KNOWN, ...more }).join('\n')
    expect(format({})).toMatch(/^results +6 right, 0 wrong$/m)
    expect(format({})).not.toMatch(/others saw|proof/)
    expect(format({ heard: { observers: 7, right: 4.6, wrong: 0 } })).toMatch(
      /^others saw +5 right, 0 wrong \(the median of 7 computers that you trust, 5 at most\)$/m,
    )
    expect(format({ proven: true })).toMatch(
      /^proof +two documents with its signature, which anybody can check$/m,
    )
  })

  it.each(['quarantined', 'isolated'] as const)(
    'CLI-3 shows people no score of a node that is %s',
    (zone) => {
      const known = { ...KNOWN, asked: { before: 2, others: 3, reasons: [], failures: 0 } }
      const scores = /before 2 of 3.*0\.80 of 1/
      expect(formatTrustHistory({ ...known, zone }, false).join()).not.toMatch(/before 2|0\.80/)
      expect(formatTrustHistory({ ...known, zone }, true).join()).toMatch(scores)
      expect(formatTrustHistory(known, false).join()).toMatch(scores)
    },
  )
})
