/**
 * The data of a systemd unit with `DynamicUser=yes` lies in /var/lib/private, which only root may enter. Its owner reaches it only
 * in the unit's mount namespace (systemd.exec(5), `StateDirectory=`).
 */
import { spawnSync } from 'node:child_process'
import { realpathSync, statSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import { orUndefined } from '@askee/core'

/** Covers the closed folder `$1` with an open one that has only the data `$2`, and runs the remaining arguments in `$3`. */
const OPEN_AND_RUN = `cd "$2" && mount -n -t tmpfs -o mode=755 tmpfs "$1" && mkdir "$2" &&
mount -n --no-canonicalize --rbind . "$2" && cd "$3" && shift 3 && exec "$@"`

/** Returns the real path of a data directory that is closed to its owner in this way. */
export function findPrivateState(data: string): string | undefined {
  return orUndefined(() => {
    const path = realpathSync(data)
    const { uid, mode } = statSync(dirname(path))
    const isClosed = basename(dirname(path)) === 'private' && uid === 0 && (mode & 0o077) === 0
    return isClosed && statSync(path).uid !== 0 ? path : undefined
  })
}

/**
 * For root and such a directory, starts the command again in a mount namespace like the unit's, and does not return. The command
 * can then act as the owner. As root, it would follow the links that a compromised service has left in its directory.
 */
export function reopenPrivateState(data: string): void {
  const path = process.geteuid?.() === 0 ? findPrivateState(data) : undefined
  if (path === undefined) return
  const cwd = orUndefined(() => process.cwd()) ?? '/'
  const wrapper = ['unshare', '--mount', '--', '/bin/sh', '-c', OPEN_AND_RUN, 'sh', dirname(path), path, cwd]
  // A container may forbid mounts.
  if (spawnSync('/usr/bin/env', [...wrapper, 'true'], { stdio: 'ignore' }).status !== 0) return
  const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1)]
  process.execve?.('/usr/bin/env', ['env', ...wrapper, ...command], process.env)
}
