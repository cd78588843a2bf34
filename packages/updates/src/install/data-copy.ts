import {
  constants,
  copyFileSync,
  cpSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  realpathSync,
  rmSync,
} from 'node:fs'
import { join, relative } from 'node:path'
import { assertDiskSpace, renameWithRetrySync } from '@askee/core'
import { treatmentOf } from '@askee/data-directory/layout'

/** Copies an agent's keys, databases and settings. No agent may use the directory meanwhile. */
export function copyData(data: string, to: string): void {
  rmSync(to, { recursive: true, force: true })
  // Entry by entry, because Node refuses to copy a folder into itself.
  for (const name of readdirSync(data).filter((entry) => existsSync(join(data, entry)))) {
    const { update } = treatmentOf(name)
    if (update === 'none') continue
    const isWanted = (path: string): boolean => update !== 'key-check' || path === '' || path === 'key-check'
    // Through a copied symbolic link, the trial would upgrade the real data.
    copyTree(realpathSync(join(data, name)), join(to, name), isWanted)
  }
}

/**
 * Undoes a migration by moving back the files that `copyData` copied. Each is replaced atomically and without extra space, so that
 * neither a full disk nor a crash leaves the agent without its keys.
 */
export function restoreData(from: string, data: string): void {
  restoreFolder(from, data, (name) => treatmentOf(name).update === 'rollback')
}

function restoreFolder(from: string, to: string, isWanted: (name: string) => boolean = () => true): void {
  mkdirSync(to, { recursive: true, mode: 0o700 })
  const names = new Set(readdirSync(from).filter(isWanted))
  // First, because a newer write-ahead log would damage a restored database.
  for (const name of readdirSync(to))
    if (isWanted(name) && !names.has(name)) rmSync(join(to, name), { recursive: true })
  for (const name of names) {
    const [source, path] = [join(from, name), join(to, name)]
    const target = existsSync(path) ? realpathSync(path) : path
    const stats = lstatSync(source)
    if (stats.isDirectory()) restoreFolder(source, target)
    else if (stats.isFile()) moveFile(source, target)
  }
}

function moveFile(from: string, to: string): void {
  try {
    renameWithRetrySync(from, to)
  } catch (error) {
    // A symbolic link may lead to another disk.
    if ((error as NodeJS.ErrnoException).code !== 'EXDEV') throw error
    copyFileSync(from, `${to}.next`)
    renameWithRetrySync(`${to}.next`, to)
  }
}

/** @throws AskeeError `file/disk-full` before a file that does not fit. The caller deletes the partial copy */
export function copyTree(from: string, to: string, isWanted: (path: string) => boolean = () => true): void {
  cpSync(from, to, {
    recursive: true,
    verbatimSymlinks: true,
    mode: constants.COPYFILE_FICLONE,
    filter(path) {
      if (!isWanted(relative(from, path))) return false
      assertDiskSpace(to, lstatSync(path).size)
      return true
    },
  })
}
