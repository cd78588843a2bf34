import { expect, it } from 'vitest'
import { listBackupAlarms, listStandbyAlarms } from '../../src/node/alarms.ts'
import type { BackupTargetState } from '../../src/node/backup-state.ts'

const DAY = 86_400_000
const NOW = 100 * DAY

it('REC-2 raises an alarm for a target with no backup for three days, or with a failed restore drill', () => {
  const last = (at: number) => ({ at, bytes: 1, sent: 1 })
  const alarms = (target: Partial<BackupTargetState>, since = 0) =>
    listBackupAlarms(
      {
        places: [{ place: '/disk', since, last: null, problem: null, drill: null, ...target }],
      },
      NOW,
    )
  expect(alarms({ last: last(NOW - 2.9 * DAY), problem: 'it is not there' })).toEqual([])
  expect(alarms({ last: last(NOW - 4.2 * DAY), problem: 'it is not there' })).toEqual([
    'no backup at /disk for 4 days: it is not there',
  ])
  // The target was added yesterday, or by a restore.
  expect(alarms({}, NOW - DAY)).toEqual([])
  expect(alarms({}, NOW - 3 * DAY)).toEqual(['no backup at /disk for 3 days'])
  const drill = { at: NOW, problem: null }
  expect(alarms({ last: last(NOW), drill })).toEqual([])
  expect(alarms({ last: last(NOW), drill: { ...drill, problem: 'a piece is gone' } })).toEqual([
    'nothing could be restored from /disk: a piece is gone',
  ])
})

it('REC-1 raises an alarm for a standby that was never seen or has gone silent', () => {
  const standby = { places: ['/my disk', '/other'], leaseMs: 120_000, seen: null }
  expect(listStandbyAlarms(standby, NOW)).toEqual([
    expect.stringMatching(/askee recovery standby (['"])\/my disk\1 \/other --key-file FILE/),
  ])
  const seen = { name: 'spare', at: NOW - 0.9 * 3_600_000 }
  expect(listStandbyAlarms({ ...standby, seen }, NOW)).toEqual([])
  expect(listStandbyAlarms({ ...standby, seen }, NOW + 3_600_000)).toEqual([
    'the standby spare has not been seen for 1 h: start it again',
  ])
})
