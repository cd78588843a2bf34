import type { AlarmAnswer } from '@askee/client'
import type { Uses } from '../../http/components.ts'
import type { AlarmSource } from './sources.ts'

/** The alarm about unusual uses of the user's keys. If it is real, the work pauses, because an intruder may have given consents. */
export function createKeyUseAlarms(components: Uses<'governorService' | 'keyUsage'>): AlarmSource {
  const { keyUsage, governorService, identity } = components
  return () => {
    const at = keyUsage.firstAlarmAt()
    if (at === undefined) return []
    const answer = (given: AlarmAnswer): Promise<void> => {
      if (given === 'real') governorService.governor.pause(null)
      return keyUsage.acknowledge()
    }
    return [{ kind: 'key-use', node: identity.id, at, details: keyUsage.alarms(), answer }]
  }
}

/** The alarm about backups and the standby. It dates from the last backup of the target that is furthest behind. */
export function createBackupAlarms({ backups, clock, identity }: Uses<'backups'>): AlarmSource {
  const startedAt = clock.now()
  return () => {
    const { places, alarms } = backups.view()
    if (alarms.length === 0) return []
    const at = Math.min(startedAt, ...places.flatMap(({ last }) => last?.at ?? []))
    return [{ kind: 'backup', node: identity.id, at, details: alarms }]
  }
}
