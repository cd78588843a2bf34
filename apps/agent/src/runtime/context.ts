import { createLogger, type Logger } from '@askee/core'
import type { AgentEnvironment } from './environment.ts'
import type { AgentInit } from './init.ts'
import type { AgentPaths } from './paths.ts'
import { openSecrets, type Secrets } from './secrets.ts'

/** A resource that is closed when the agent stops or fails to start. */
export interface Closable {
  close(): unknown
}

/** The configuration, keys and system ports that every feature receives. */
export interface AgentContext extends AgentEnvironment {
  readonly init: AgentInit
  readonly paths: AgentPaths
  readonly secrets: Secrets
  readonly logger: Logger
  /** The resources to close, in the order in which they were opened. */
  readonly opened: Closable[]
}

/**
 * Unlocks the node's keys and creates its logger.
 * @throws AskeeError `keys/*`, `store/*`, `agent/*` as `openSecrets`
 */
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
