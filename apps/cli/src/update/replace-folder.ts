import { lstatSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'

/**
 * Replaces the folder `installed` with `next`, or restores it if that fails. Programs may be running from it.
 * @param before path prefix for the old version, which Windows cannot delete while it runs. A later update deletes it
 */
export function replaceFolder(installed: string, next: string, before: string): void {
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
  for (const name of readdirSync(dirname(before)))
    if (name.startsWith(basename(before))) remove(join(dirname(before), name))
}

/** Renames a folder. Windows refuses that while a file in it is in use, but allows renaming each file, even a running one. */
function move(from: string, to: string): void {
  try {
    renameSync(from, to)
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
