import { accessSync, constants, existsSync, statfsSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { AskeeError, errorCode, fileError } from '@askee/core'
import { assertOwnedByUser, lockDataDirectory } from './data-directory.ts'
import { agentPaths } from './paths.ts'

/** An agent's databases grow, and a task needs its program: with less free space both fail soon. */
const LEAST_FREE_BYTES = 100e6

/** What is in the way of an agent, with its remedy. */
export interface Hindrance {
  readonly code: string
  readonly text: string
}

/**
 * What would keep an agent from starting or working in a data directory. Changes nothing there.
 * @param agent whether one answers there; where none does, the directory may still be held by one that hangs
 */
export function findHindrances(
  init: { readonly dataDirectory: string; readonly controlSocket?: string },
  agent: 'answers' | 'none',
): Hindrance[] {
  const { dataDirectory, controlSocket } = init
  const place = nearest(resolve(dataDirectory))
  const looks = [
    () => void agentPaths(dataDirectory, controlSocket),
    () => {
      if (!statSync(place).isDirectory()) throw fileError({ code: 'ENOTDIR' }, place)
      accessSync(place, constants.W_OK | constants.X_OK)
    },
    () => {
      if (existsSync(dataDirectory)) assertOwnedByUser(dataDirectory, statSync(dataDirectory).uid)
    },
    () => assertRoom(place),
    () => {
      if (agent === 'none' && existsSync(join(dataDirectory, 'lock'))) lockDataDirectory(dataDirectory)()
    },
  ]
  const found = looks.flatMap((look) => hindranceIn(look))
  // One cause often shows in several looks.
  return found.filter(({ code }, i) => found.findIndex((other) => other.code === code) === i)
}

function hindranceIn(look: () => void): Hindrance[] {
  try {
    look()
    return []
  } catch (thrown) {
    const error = fileError(thrown) ?? thrown
    return [{ code: errorCode(error) ?? 'agent/internal', text: (error as Error).message }]
  }
}

function assertRoom(place: string): void {
  const { bavail, bsize } = statfsSync(place)
  const free = bavail * bsize
  if (free >= LEAST_FREE_BYTES) return
  throw new AskeeError(
    'file/disk-full',
    `${place}: ${(free / 1e6).toFixed(0)} MB are free on this disk. Free some space: an agent needs ${LEAST_FREE_BYTES / 1e6} MB, and room for the data of tasks.`,
  )
}

/** The path, or what is there of the folders above it. */
function nearest(path: string): string {
  return existsSync(path) || dirname(path) === path ? path : nearest(dirname(path))
}
