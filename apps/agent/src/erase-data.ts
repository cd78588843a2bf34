import { existsSync, readdirSync, rmdirSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { errorCode } from '@askee/core'
import { lockDirectory } from '@askee/store'
import { agentPaths } from './paths.ts'

const LOCK = 'lock'
/** Beside the paths of the agent: its socket, and the log of an agent that the desktop app started. */
const SOCKET = 'control.sock'
const MORE = [SOCKET, 'agent.log']
/** What SQLite puts beside a database, and a file that was not renamed yet. */
const COMPANIONS = /(?:-(?:wal|shm|journal)|\.next)$/

/** Whether an agent has this data directory now. */
export function isInUse(directory: string): boolean {
  if (!existsSync(agentPaths(directory).generations)) return false
  try {
    lockDirectory(directory)()
    return false
  } catch (error) {
    if (errorCode(error) === 'store/in-use') return true
    throw error
  }
}

/**
 * Deletes what an agent made in its data directory, its keys included, and the directory when nothing else is in it.
 * @returns names of what was left because no agent made it
 * @throws AskeeError `store/in-use` while an agent has the directory
 */
export function eraseData(directory: string): string[] {
  const own = new Set([
    // Names relative to the directory, so that its spelling does not matter.
    ...Object.values(agentPaths('.', SOCKET)).filter((path) => dirname(path) === '.'),
    ...MORE,
  ])
  const isOwn = (name: string): boolean => own.has(name.replace(COMPANIONS, ''))
  // Held until all is gone: an agent that began meanwhile would lose what it had just opened.
  const release = lockDirectory(directory)
  try {
    for (const name of readdirSync(directory).filter(isOwn)) {
      rmSync(join(directory, name), { recursive: true, force: true })
    }
  } finally {
    release()
  }
  rmSync(join(directory, LOCK), { force: true })
  const left = readdirSync(directory)
  if (left.length === 0) rmdirSync(directory)
  return left
}
