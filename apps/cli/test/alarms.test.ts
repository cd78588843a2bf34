import type { AlarmView } from '@askee/client'
import { expect, it } from 'vitest'
import { formatAlarms, formatOutcome } from '../src/commands/alarms/format.ts'

const ALARM: AlarmView = {
  id: 'project-impostor-12D3KooWabcdefgh',
  kind: 'project-impostor',
  node: '12D3KooWabcdefgh',
  name: 'Lab\x1b[2J\nALARM',
  at: 0,
  details: ['one\ntwo'],
  answers: ['real', 'false'],
}

it('BEH-7 prints a peer’s name and evidence without control characters', () => {
  expect(formatAlarms([ALARM]).join('')).not.toMatch(/\p{Cc}/u)
})

it('BEH-7 prints the first alarms, and counts the rest', () => {
  expect(formatAlarms(Array(7).fill(ALARM)).at(-1)).toBe('ALARM     and 2 more: askee alarms')
})

const OWN: AlarmView = { ...ALARM, id: 'own-identity-12D3KooWabcdefgh', kind: 'own-identity' }
const AUDIT: AlarmView = { ...ALARM, id: 'audit-12D3KooWabcdefgh', kind: 'audit' }

it('BEH-7 gives the steps for a volunteer and for a project after a confirmed theft', () => {
  const text = formatOutcome(OWN, 'real', [OWN]).join('\n')
  expect(text).toContain('askee help operators/keys#a-computer-or-its-keys-were-stolen')
  expect(text).toContain('askee help operators/alarms#win-your-volunteers-back')
})

it('BEH-7 reports a confirmed audit alarm as open, because it continues as an alarm about the identity', () => {
  expect(formatOutcome(AUDIT, 'real', [OWN])).toEqual(formatOutcome(OWN, 'real', [OWN]))
})

it('BEH-7 warns that accepting the data suspends the consents', () => {
  expect(formatOutcome(AUDIT, 'false', []).join('\n')).toContain('suspended')
})

it('BEH-7 shows how a blocked volunteer’s owner regains its standing', () => {
  const text = formatOutcome({ ...ALARM, kind: 'volunteer-impostor' }, 'real', []).join('\n')
  expect(text).toContain(`askee volunteers move ${ALARM.node} NEW`)
})
