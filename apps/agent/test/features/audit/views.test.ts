import { expect, it } from 'vitest'
import { describeVerificationVerdict } from '../../../src/features/audit/views.ts'

it('AUD-1 verifying the log against an earlier audit key succeeds only if a chain of seals links that key to the current key', () => {
  const alone = { alarms: [], cosigned: null }
  const seen = { alarms: [], cosigned: { size: 9, at: 0, by: ['peer'] } }
  const reaching = { size: 7, at: 0, next: 'today' }
  const ending = { size: 7, at: 0, next: 'yesterday' }
  const verdict = (watched: typeof alone | typeof seen, sealed: typeof reaching | null) =>
    describeVerificationVerdict(0, { ...watched, contradicted: [] }, sealed, 'today')
  expect([verdict(alone, null), verdict(seen, null)]).toEqual(['unwitnessed', 'whole'])
  expect([verdict(alone, reaching), verdict(seen, reaching)]).toEqual(['whole', 'whole'])
  // An attacker who controls the machine can have new peers cosign a rewritten log.
  expect([verdict(alone, ending), verdict(seen, ending)]).toEqual(['unwitnessed', 'unwitnessed'])
})
