import type { AlarmView } from '@askee/client'
import { AskeeError } from '@askee/core'
import { expect, it } from 'vitest'
import { formatAlarms, listAlarms } from '../src/commands/alarms/format.ts'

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

it('BEH-7 treats an agent without the list as having no alarms, but reports other failures', async () => {
  const failing = (code: string) => ({ alarms: () => Promise.reject(new AskeeError(code, '')) })
  expect(await listAlarms(failing('control/not-found'))).toEqual([])
  await expect(listAlarms(failing('control/internal'))).rejects.toThrow()
})
