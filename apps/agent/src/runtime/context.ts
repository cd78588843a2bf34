import { createLogger, type Logger } from '@askee/core'
import type { AgentEnvironment } from './environment.ts'
import type { AgentInit } from './init.ts'
import type { AgentPaths } from './paths.ts'
import { openSecrets, type Secrets } from './secrets.ts'

/** Something that is closed when the agent stops, or when its start fails. */
export interface Closable {
  close(): unknown
}

/** What every area of the agent is made from. */
export interface AgentContext extends AgentEnvironment {
  readonly init: AgentInit
  readonly paths: AgentPaths
  readonly secrets: Secrets
  readonly logger: Logger
  /** Takes what is to be closed, in the order in which it was opened. */
  readonly opened: Closable[]
}

/** Unlocks who this node is. @throws AskeeError `keys/*`, `store/*`, `agent/*` as `openSecrets` */
export async function openContext(
  environment: AgentEnvironment,
  init: AgentInit,
  paths: AgentPaths,
  opened: Closable[],
): Promise<AgentContext> {
  const secrets = await openSecrets(init.deviceKey, paths, environment.random)
  opened.push(secrets.deviceKey)
  const logger = createLogger(init.logLevel, { node: secrets.node.id.slice(-8) })
  return { ...environment, init, paths, secrets, logger, opened }
}
