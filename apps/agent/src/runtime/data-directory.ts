import { existsSync } from 'node:fs'
import { chmod, mkdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { AskeeError, errorCode, toFileError } from '@askee/core'
import { waitingForLeaseError } from '@askee/recovery/node'
import { lockDirectory } from '@askee/store'

/**
 * Creates the data directory, or restricts an existing one to its owner. Anyone with write access could replace the socket or
 * roll files back.
 * @throws AskeeError `agent/foreign-directory` when it belongs to another user, `file/*`
 */
export async function prepareDataDirectory(path: string): Promise<void> {
  await mkdir(path, { recursive: true, mode: 0o700 }).catch((error: unknown) => {
    throw toFileError(error, path) ?? error
  })
  if (process.platform === 'win32') return
  const { uid, mode } = await stat(path)
  assertOwnedByUser(path, uid)
  if (uid === process.geteuid?.() && (mode & 0o077) !== 0) await chmod(path, 0o700)
}

/**
 * Checks that `uid`, the owner of `path`, is the current user. The check always passes for root, whose own data may be in
 * another user's volume. On another user's data, the command becomes that user before it gets here.
 * @throws AskeeError `agent/foreign-directory`
 */
export function assertOwnedByUser(path: string, uid: number): void {
  const user = process.geteuid?.() ?? 0
  if (uid === user || user === 0) return
  throw new AskeeError(
    'agent/foreign-directory',
    `${path} belongs to another user, who could change its contents. Use a data directory of your own.`,
    { path },
  )
}

/**
 * Locks a data directory against other agents.
 * @returns a function that releases the lock
 * @throws AskeeError `store/in-use` if another agent holds the lock, or `agent/waits` if that agent is still waiting to become
 * the primary
 */
export function lockDataDirectory(path: string): () => void {
  try {
    return lockDirectory(path)
  } catch (error) {
    if (errorCode(error) === 'store/in-use' && existsSync(join(path, 'unsure')))
      throw waitingForLeaseError(path)
    throw error
  }
}
