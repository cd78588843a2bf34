import type { DamageView, StateReasonView } from '@askee/client'
import { expect, it } from 'vitest'
import { findSituation } from '../src/status/situation.ts'

type Facts = Parameters<typeof findSituation>[0]

const unused: Facts['work'] = { state: 'unused', reasons: [] }
const waiting: Facts['work'] = { state: 'waiting', reasons: [] }
const retired = { ...waiting, reasons: [{ code: 'admission/retired' } as StateReasonView] }
const repaired = { ...unused, damage: [{ outcome: 'consents-suspended' } as DamageView] }
const live = (requester: string) => ({ requester, live: true, textDigest: 'ab' })
const ended = { ...live('a'), live: false }
const invited = { ...ended, textDigest: null }

it.each<[string, Partial<Facts>, string]>([
  ['an unanswered invitation', { consents: [invited] }, 'newcomer'],
  ['a project of its own', { hasProject: true }, 'researcher'],
  ['a project and a consent', { hasProject: true, work: waiting, consents: [live('a')] }, 'volunteer'],
  ['a recovery', { isRestored: true, consents: [invited] }, 'restored'],
  ['an ended consent after a recovery', { isRestored: true, consents: [ended] }, 'inactive'],
  ['a repair that lost every consent', { work: repaired }, 'inactive'],
  [
    'two consents for a project that retired it',
    { work: retired, consents: [live('a'), live('a')] },
    'retired',
  ],
  [
    'a second project that has not retired it',
    { work: retired, consents: [live('a'), live('b')] },
    'volunteer',
  ],
])('DSH-1 Now recognizes a computer with %s', (_, facts, situation) => {
  expect(findSituation({ work: unused, consents: [], isRestored: false, hasProject: false, ...facts })).toBe(
    situation,
  )
})
