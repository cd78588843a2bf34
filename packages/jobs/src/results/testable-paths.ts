/** Decides by its text alone whether a path that a volunteer has reported may be looked up on this computer. */
import { readFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { parse, sep } from 'node:path'
import { orUndefined } from '@askee/core'
import { isWithin } from '../inputs/task-paths.ts'

/** These folders hold the system and its settings, or lead to other computers. */
const FOREIGN_FOLDERS =
  '/bin /dev /etc /lib /proc /run /sbin /sys /usr /Library /System /afs /net /Network /Volumes'.split(' ')
/** Matches the types of Linux's network file systems. */
const NETWORK_TYPE = /^(?:9p|afs|autofs|beegfs|ceph|cifs|fuse\.|gpfs|lustre|nfs|smb)/

/**
 * Returns a test of whether an absolute path is outside the system, settings and networks.
 * @param root the working directory, which is examined even if it lies in such a place
 * @param includesSettings whether the hidden entries of the home folder are examined too, except for its cache
 */
export function createPathGuard(root: string, includesSettings = false): (path: string) => boolean {
  const home = homedir()
  const hidden = `${home}${sep}${includesSettings ? '.cache' : '.'}`
  const avoided = [...FOREIGN_FOLDERS, ...listNetworkMounts()]
    .filter((folder) => !isWithin(root, folder))
    .map((folder) => `${folder.toLowerCase()}/`)
  return (path) => {
    // On Windows, a path's root names a drive, a share or a device.
    if (![root, home].some((own) => parse(own).root === parse(path).root)) return false
    if (path.startsWith(hidden) && !isWithin(path, root)) return false
    return !avoided.some((folder) => `${path.toLowerCase()}/`.startsWith(folder))
  }
}

function listNetworkMounts(): string[] {
  const mounts = (orUndefined(() => readFileSync('/proc/self/mounts', 'utf8')) ?? '').split('\n')
  return mounts.flatMap((line) => {
    const [, folder = '', type = ''] = line.split(' ')
    // The table writes a space as an octal escape.
    return NETWORK_TYPE.test(type) ? folder.replaceAll('\\040', ' ') : []
  })
}
