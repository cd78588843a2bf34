import { createHash } from 'node:crypto'
import { realpathSync } from 'node:fs'
import { escapeTerminalText } from '@askee/core/text'
import { acquireLock } from '@askee/toolchain/cache'
import { type Emit, note } from '../events.ts'

/**
 * Excludes this user's other commands from an output folder, so that two of them do not both find a task unsent. The lock ends
 * with its process.
 */
export function lockFolder(outputDir: string, emit: Emit): Promise<Disposable> {
  const name = createHash('sha256').update(realpathSync.native(outputDir)).digest('hex')
  const text = `Waiting for another command, which is sending the tasks of ${escapeTerminalText(outputDir)}`
  // A few locks serve all folders, so that none has to be deleted.
  return acquireLock(`folder-${name.slice(0, 3)}`, () => emit(note('waiting', text)))
}
