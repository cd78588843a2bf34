import { lstatSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { renameWithRetrySync } from '@askee/core'

/**
 * Replaces the folder `installed` with `next`, and rolls back on failure. This works even while programs run from the folder.
 * @param before the start of the path to which the old version is moved
 * @returns the folder of the old version, which remains until `removeOldVersions`
 */
export function replaceFolder(installed: string, next: string, before: string): string {
  const old = join(mkdtempSync(`${before}-`), 'askee')
  let isMovedAway = false
  try {
    move(installed, old)
    isMovedAway = true
    move(next, installed)
  } catch (error) {
    if (isMovedAway) remove(installed)
    if (lstatSync(old, { throwIfNoEntry: false })) move(old, installed)
    throw error
  }
  return old
}

/** Deletes the versions that `replaceFolder` moved away. Windows cannot delete one that is running, so a later update does. */
export function removeOldVersions(before: string): void {
  for (const name of readdirSync(dirname(before)))
    if (name.startsWith(basename(before))) remove(join(dirname(before), name))
}

/** Renames a folder. If Windows refuses because a file in it is in use, the files are renamed one by one. */
function move(from: string, to: string): void {
  try {
    // A folder with a running program stays locked, so waiting helps only with files.
    if (lstatSync(from).isDirectory()) renameSync(from, to)
    else renameWithRetrySync(from, to)
  } catch (error) {
    if (process.platform !== 'win32' || !lstatSync(from).isDirectory()) throw error
    mkdirSync(to, { recursive: true })
    for (const name of readdirSync(from)) move(join(from, name), join(to, name))
    remove(from)
  }
}

function remove(path: string): void {
  try {
    rmSync(path, { recursive: true, force: true })
  } catch {
    // It is still in use.
  }
}
