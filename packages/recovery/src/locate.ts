import { readdir } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { shellQuote } from '@askee/core'
import { backupFolderName } from './folder-target.ts'
import { backupTargetError, parseGenerationTime } from './target.ts'

/**
 * Finds the backup target for a folder that the user named. Backups are stored in `TARGET/askee-KEY`. The user may name `TARGET`,
 * the parent of `TARGET`, `askee-KEY`, or anything inside `askee-KEY`.
 * @param folder an absolute path
 * @param owner the ID of the recovery key
 * @returns the path of `TARGET`, or `folder` itself if no backups of this key are found
 * @throws AskeeError `recovery/place` if the folder `askee-KEY` was renamed or belongs to another key
 */
export async function locateBackupFolder(folder: string, owner: string): Promise<string> {
  const own = backupFolderName(owner)
  const names = await namesIn(folder)
  if (names.includes(own)) return folder
  for (let inner = folder; inner !== dirname(inner); inner = dirname(inner)) {
    if (basename(inner) === own) return dirname(inner)
  }
  if (names.some((name) => parseGenerationTime(name) !== undefined)) {
    const rename = `mv ${shellQuote(folder)} ${shellQuote(join(dirname(folder), own))}`
    const why = `holds backups of another recovery key, or was renamed. If it was renamed: ${rename}`
    throw backupTargetError(folder, why)
  }
  const below: string[] = []
  for (const name of names)
    if ((await namesIn(join(folder, name))).includes(own)) below.push(join(folder, name))
  if (below.length <= 1) return below[0] ?? folder
  throw backupTargetError(
    folder,
    `has backups in several folders. Name them: ${below.map(shellQuote).join(' ')}`,
  )
}

function namesIn(folder: string): Promise<string[]> {
  return readdir(folder).catch(() => [])
}
