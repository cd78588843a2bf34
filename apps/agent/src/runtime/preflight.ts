import { accessSync, constants, existsSync, lstatSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { AskeeError, errorCode, measureDisk, toFileError } from '@askee/core'
import { agentPaths } from '@askee/data-directory'
import { loadSqliteDriver } from '@askee/store'
import { assertOwnedByUser, lockDataDirectory } from './data-directory.ts'

/** The minimum free disk space. With less, the databases and task modules would soon fill the disk. */
const MIN_FREE_BYTES = 100e6

/** A problem that prevents an agent from starting or working. The text includes the remedy. */
export interface PreflightProblem {
  readonly code: string
  readonly text: string
}

/**
 * Checks whether an agent could start and work in a data directory, without changing the directory.
 * @param agent `answers` if an agent responds on the directory's control socket. With `none`, a hung agent may still hold the
 * directory's lock
 */
export function runPreflightChecks(
  init: { readonly dataDirectory: string; readonly controlSocket?: string },
  agent: 'answers' | 'none',
): PreflightProblem[] {
  const { dataDirectory, controlSocket } = init
  const existing = nearestExisting(resolve(dataDirectory))
  const checks = [
    loadSqliteDriver,
    () => void agentPaths(dataDirectory, controlSocket),
    () => {
      if (!statSync(existing).isDirectory()) throw toFileError({ code: 'ENOTDIR' }, existing)
      accessSync(existing, constants.W_OK | constants.X_OK)
    },
    () => {
      if (existsSync(dataDirectory)) assertOwnedByUser(dataDirectory, statSync(dataDirectory).uid)
    },
    () => assertFreeSpace(existing),
    () => {
      if (agent === 'none' && existsSync(join(dataDirectory, 'lock'))) lockDataDirectory(dataDirectory)()
    },
  ]
  const found = checks.flatMap((check) => runCheck(check))
  // Several checks often report the same cause.
  return found.filter(({ code }, i) => found.findIndex((other) => other.code === code) === i)
}

function runCheck(check: () => void): PreflightProblem[] {
  try {
    check()
    return []
  } catch (thrown) {
    const error = toFileError(thrown) ?? thrown
    return [{ code: errorCode(error) ?? 'agent/internal', text: (error as Error).message }]
  }
}

function assertFreeSpace(existing: string): void {
  const { freeBytes: free = Number.POSITIVE_INFINITY, reserveBytes = 0 } = measureDisk(existing) ?? {}
  const needed = Math.max(MIN_FREE_BYTES, reserveBytes)
  if (free >= needed) return
  throw new AskeeError(
    'file/disk-full',
    `${existing}: ${(free / 1e6).toFixed(0)} MB are free on this disk. Free some space: an agent needs ${Math.ceil(needed / 1e6)} MB, and room for the data of tasks.`,
  )
}

/** The path itself, or its nearest ancestor that exists. */
function nearestExisting(path: string): string {
  try {
    // A dangling symbolic link counts, so that the checks report it.
    lstatSync(path)
    return path
  } catch {
    return dirname(path) === path ? path : nearestExisting(dirname(path))
  }
}
