import { constants, cpSync, existsSync, readdirSync, realpathSync, rmSync } from 'node:fs'
import { join, relative, sep } from 'node:path'

/**
 * Matches the data directory entries that are not copied for the trial run. In `blocks` and `results` only the `key-check`
 * files are copied, so that the trial run can verify the encryption keys of these stores.
 */
const NOT_COPIED =
  /^(?:blocks|results)\/(?!key-check$)|^(?:cloned|compiled|kept|drill|server|updates|lock|control\.sock)(?:\/|$)/

/** Matches the entries that a migration may change. They are restored together, because `generations` covers them all. */
const MIGRATED = /^(?:keys|generations|remembered|peers|.+\.db(?:-wal|-shm|-journal)?)$/

/** Copies an agent's keys, databases and settings. No agent may use the directory meanwhile. */
export function copyData(data: string, to: string): void {
  rmSync(to, { recursive: true, force: true })
  // Entry by entry, because Node refuses to copy a folder into itself.
  for (const name of readdirSync(data).filter((entry) => existsSync(join(data, entry)))) {
    const isWanted = (path: string): boolean => !NOT_COPIED.test(join(name, path).replaceAll(sep, '/'))
    // Through a copied symbolic link, the trial would upgrade the real data.
    copyTree(realpathSync(join(data, name)), join(to, name), isWanted)
  }
}

/** Undoes a migration, from a copy that `copyData` made. */
export function restoreData(from: string, data: string): void {
  for (const name of new Set([...readdirSync(from), ...readdirSync(data)])) {
    if (!MIGRATED.test(name)) continue
    const path = join(data, name)
    const target = existsSync(path) ? realpathSync(path) : path
    rmSync(target, { recursive: true, force: true })
    if (existsSync(join(from, name))) copyTree(join(from, name), target)
  }
}

export function copyTree(from: string, to: string, isWanted: (path: string) => boolean = () => true): void {
  cpSync(from, to, {
    recursive: true,
    verbatimSymlinks: true,
    mode: constants.COPYFILE_FICLONE,
    filter: (path) => isWanted(relative(from, path)),
  })
}
