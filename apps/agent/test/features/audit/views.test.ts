import { expect, it } from 'vitest'
import { verdictOf } from '../../../src/features/audit/views.ts'

it('AUD-1 confirms a log by a noted key only if the seals after it reach the key of today', () => {
  const alone = { alarms: [], cosigned: null }
  const seen = { alarms: [], cosigned: { size: 9, at: 0, by: ['peer'] } }
  const reaching = { size: 7, at: 0, next: 'today' }
  const ending = { size: 7, at: 0, next: 'yesterday' }
  const verdict = (watched: typeof alone | typeof seen, sealed: typeof reaching | null) =>
    verdictOf(0, { ...watched, contradicted: [] }, sealed, 'today')
  expect([verdict(alone, null), verdict(seen, null)]).toEqual(['unwitnessed', 'whole'])
  expect([verdict(alone, reaching), verdict(seen, reaching)]).toEqual(['whole', 'whole'])
  // Whoever has the machine can have new peers cosign what he wrote anew.
  expect([verdict(alone, ending), verdict(seen, ending)]).toEqual(['unwitnessed', 'unwitnessed'])
})
