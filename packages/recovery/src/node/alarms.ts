import type { RecoveryStatusView } from '@askee/client'
import { type Milliseconds, shellQuote, type Timestamp } from '@askee/core'
import { DAY } from '@askee/core/units'
import type { BackupState } from './backup-state.ts'

/** How long a target may go without a backup before an alarm is raised. A disk may stay unplugged for a weekend. */
const MAX_BACKUP_AGE: Milliseconds = 3 * DAY

/** Returns warning messages for the backup targets that failed a restore drill or have no recent backup. */
export function listBackupAlarms({ places }: Pick<BackupState, 'places'>, now: Timestamp): string[] {
  return places.flatMap(({ place, since, last, problem, drill }) => {
    if (drill !== null && drill.problem !== null) {
      return [`nothing could be restored from ${place}: ${drill.problem}`]
    }
    const days = Math.floor((now - (last?.at ?? since)) / DAY)
    if (days * DAY < MAX_BACKUP_AGE) return []
    return [`no backup at ${place} for ${days} days${problem === null ? '' : `: ${problem}`}`]
  })
}

/** How long a standby may be silent before an alarm is raised. A standby sends a heartbeat every five minutes. */
const MAX_STANDBY_SILENCE: Milliseconds = 3_600_000

/** Returns a warning message if the appointed standby has not been seen recently, or else an empty list. */
export function listStandbyAlarms(standby: RecoveryStatusView['standby'], now: Timestamp): string[] {
  if (standby === null) return []
  const { seen } = standby
  if (seen === null) {
    const targets = standby.places.map(shellQuote).join(' ')
    return [
      `no standby has been seen yet. Start one on another computer: askee recovery standby ${targets} --key-file FILE`,
    ]
  }
  const hours = Math.floor((now - seen.at) / MAX_STANDBY_SILENCE)
  return hours < 1 ? [] : [`the standby ${seen.name} has not been seen for ${hours} h: start it again`]
}
