import { existsSync, mkdirSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { renameWithRetrySync } from '@askee/core'
import { treatmentOf } from './layout.ts'
import type { AgentPaths } from './paths.ts'

/** The folder into which the data is moved. It is renamed last, so that the next start completes an interrupted move. */
const PENDING = 'pending'

/** Makes the agent's next start create a new node, because other machines run a copy of this one. */
export function markAsCloned(paths: AgentPaths): void {
  mkdirSync(join(paths.cloned, PENDING), { recursive: true, mode: 0o700 })
}

/** After `markAsCloned`, moves the node's keys and data into a numbered folder. The caller holds the directory's lock. */
export function setAsideClonedData({ directory, cloned }: AgentPaths): void {
  const pending = join(cloned, PENDING)
  if (!existsSync(pending)) return
  for (const name of readdirSync(directory))
    if (treatmentOf(name).belongsTo === 'node')
      renameWithRetrySync(join(directory, name), join(pending, name))
  const numbers = readdirSync(cloned).map(Number).filter(Number.isInteger)
  renameWithRetrySync(pending, join(cloned, String(Math.max(0, ...numbers) + 1)))
}
