import { toStandingView } from '@askee/client'
import { expect, it, vi } from 'vitest'
import { describeStanding } from '../src/commands/project/volunteers-standing.ts'

it('TRU-7 names the researcher’s data directory only in the researcher’s own command', () => {
  vi.spyOn(process, 'argv', 'get').mockReturnValue(['node', 'askee', 'volunteers', '--data', 'project'])
  const describe = (status: 'stopped' | 'quarantined') =>
    describeStanding(toStandingView('NODE', { status, until: null }))
  expect(describe('quarantined')).toMatch(/askee volunteers readmit --data \S*project NODE$/)
  expect(describe('stopped')).toContain('with askee alarms. ')
})
