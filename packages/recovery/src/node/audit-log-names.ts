import { orUndefined } from '@askee/core'
import { openStateFile, type StateFile } from '@askee/data-directory'
import { z } from 'zod'
import { readIfIntact, type StateFileContext } from './backup-state.ts'

/**
 * The names of this node's audit logs, including those of copies that its owner has declared ended. A repair must declare them
 * all ended, or their witnesses would raise an alarm.
 */
export function openAuditLogNames(base: StateFileContext): StateFile<string[]> {
  return openStateFile(base, 'audit-logs', z.array(z.string()))
}

export function storeAuditLogName(base: StateFileContext, name: string): void {
  const file = openAuditLogNames(base)
  const names = readIfIntact(file) ?? []
  // If the write fails, the next start repeats it.
  if (!names.includes(name)) orUndefined(() => file.write([...names, name]))
}
