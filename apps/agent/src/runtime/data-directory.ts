import { existsSync } from 'node:fs'
import { chmod, mkdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { AskeeError, errorCode, fileError } from '@askee/core'
import { lockDirectory } from '@askee/store'
import { waiting } from '../features/recovery/backup-state.ts'

/**
 * Makes the data directory, or closes the one that is there to others: who can write in it could put another socket or older files in
 * place of the agent's.
 * @throws AskeeError `agent/foreign-directory` when it belongs to another user, `file/*`
 */
export async function prepareDataDirectory(path: string): Promise<void> {
  await mkdir(path, { recursive: true, mode: 0o700 }).catch((error: unknown) => {
    throw fileError(error, path) ?? error
  })
  if (process.platform === 'win32') return
  const { uid, mode } = await stat(path)
  assertOwnedByUser(path, uid)
  if (uid === process.geteuid?.() && (mode & 0o077) !== 0) await chmod(path, 0o700)
}

/** @throws AskeeError `agent/foreign-directory` when a directory of user `uid` is no place for this user's agent */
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
 * Keeps other agents away from a data directory.
 * @returns gives it back
 * @throws AskeeError `store/in-use`, or `agent/waits` when the agent that has it waits for its places
 */
export function lockDataDirectory(path: string): () => void {
  try {
    return lockDirectory(path)
  } catch (error) {
    if (errorCode(error) === 'store/in-use' && existsSync(join(path, 'unsure'))) throw waiting(path)
    throw error
  }
}
