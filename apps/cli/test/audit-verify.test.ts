import type { AuditVerificationView } from '@askee/client'
import { describe, expect, it } from 'vitest'
import { formatVerification } from '../src/commands/audit/verify.ts'

const AT = Date.UTC(2026, 10, 20)
const KEY = 'a'.repeat(32)

const ALONE: AuditVerificationView = {
  verdict: 'unwitnessed',
  entries: 12,
  checkpoints: 3,
  seals: 0,
  sealed: null,
  key: KEY,
  contents: { readable: 12, erased: 0, purged: 0, lost: 0 },
  findings: [],
  found: 0,
  latest: null,
  asked: 0,
  answered: 0,
  witnesses: [],
  cosigned: null,
  alarms: [],
  contradicted: [],
}

function verified(change: Partial<AuditVerificationView>): string {
  return formatVerification({ ...ALONE, ...change })
}

describe('the output of askee audit verify', () => {
  it('AUD-1 explains what could not be verified when there are no peers', () => {
    const text = verified({})
    expect(text).toContain('NONE REACHED: this computer has no peers')
    expect(text).toContain('Verified on this computer alone: all entries, hashes, checkpoints and contents')
    expect(text).toMatch(/NOT CONFIRMED: no witness could be reached/)
    expect(text).toContain('Connect to other computers')
    expect(text).not.toContain('nothing was changed')
  })

  it('AUD-1 does not report a cosigned log as confirmed when no witness is reachable', () => {
    const cosigned = { size: 10, at: AT, by: ['a', 'b'] }
    const text = verified({ verdict: 'whole', cosigned })
    expect(text).toContain('the first 10 entries cosigned by 2, last on 2026-11-20')
    expect(text).toMatch(
      /NOT VERIFIED NOW: other computers may know a newer state .* no witness could be reached/,
    )
    expect(text).toContain('Nothing outside of this computer confirms the last 2 entries yet.')
    expect(text).toContain('verify again')
    expect(text).not.toContain('nothing was changed')
  })

  it.each([
    [{ asked: 2 }, 'NONE REACHED: 2 computers connected, none answered'],
    [{ asked: 2, answered: 1 }, '1 computer answered, none had kept a checkpoint'],
    [
      { asked: 3, answered: 3, witnesses: ['a'] },
      'compared with the checkpoints kept by 1 computer of 3 that answered',
    ],
  ])('AUD-1 distinguishes unreachable witnesses from witnesses without a checkpoint: %j', (change, line) => {
    expect(verified(change)).toContain(line)
  })

  it('AUD-1 reports that the log was compared with the witnesses’ checkpoints', () => {
    const cosigned = { size: 12, at: AT, by: ['a'] }
    const text = verified({ verdict: 'whole', cosigned, asked: 1, answered: 1, witnesses: ['a'] })
    expect(text.split('\n').at(-1)).toBe('nothing was changed')
    expect(text).not.toContain('NOT')
  })

  it('AUD-1 suggests writing down the audit key, so that a log without witnesses can be verified later', () => {
    expect(verified({})).toContain(`askee audit verify --key ${KEY}`)
    const early = verified({ sealed: { size: 0, at: null, next: KEY } })
    expect(early).toContain('has sealed nothing yet')
    expect(early).toContain('NOT CONFIRMED')
    const text = verified({ verdict: 'whole', seals: 4, sealed: { size: 10, at: AT, next: KEY } })
    expect(text).toContain(
      'The first 10 entries match the seals of the key that you noted and of its successors',
    )
    expect(text).toContain('2026-11-20')
    expect(text).toContain('Nothing outside of this computer confirms the last 2 entries yet.')
    expect(text).not.toMatch(/NOT CONFIRMED|cosigned earlier/)
    const [next, cosigned] = ['b'.repeat(32), { size: 12, at: AT, by: ['a'] }]
    const ending = verified({ cosigned, witnesses: ['a'], sealed: { size: 10, at: AT, next } })
    expect(ending).toMatch(/The first 10 entries match the seals .*\nNOT CONFIRMED: all later entries/)
    expect(ending).not.toContain('nothing was changed')
    const none = verified({ sealed: { size: 0, at: null, next } })
    expect(none).toMatch(/The key that you noted sealed nothing\.\nNOT CONFIRMED/)
  })
})
