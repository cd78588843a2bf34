import { existsSync, mkdirSync, readdirSync } from 'node:fs'
import { basename, join } from 'node:path'
import { renameWithRetrySync } from '@askee/core'
import { isAgentFile } from './erase-data.ts'
import type { AgentPaths } from './paths.ts'

/** The folder into which the data is moved. It is renamed last, so that the next start completes an interrupted move. */
const PENDING = 'pending'

/** Makes the agent's next start create a new node, because other machines run a copy of this one. */
export function markAsCloned(paths: AgentPaths): void {
  mkdirSync(join(paths.cloned, PENDING), { recursive: true, mode: 0o700 })
}

/** After `markAsCloned`, moves the node's keys and data into a numbered folder. The caller holds the directory's lock. */
export function setAsideClonedData({ directory, cloned, updates, runtime, server }: AgentPaths): void {
  const pending = join(cloned, PENDING)
  if (!existsSync(pending)) return
  const staying = [cloned, updates, runtime, server, 'agent.log'].map((path) => basename(path))
  for (const name of readdirSync(directory))
    if (isAgentFile(name) && !staying.includes(name))
      renameWithRetrySync(join(directory, name), join(pending, name))
  const numbers = readdirSync(cloned).map(Number).filter(Number.isInteger)
  renameWithRetrySync(pending, join(cloned, String(Math.max(0, ...numbers) + 1)))
}
