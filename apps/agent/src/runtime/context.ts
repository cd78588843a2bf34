import { createLogger } from '@askee/core'
import { type AgentPaths, type Closable, type NodeContext, openSecrets } from '@askee/data-directory'
import type { AgentEnvironment } from './environment.ts'
import type { AgentInit } from './init.ts'

/** What every feature receives: the configuration, the keys, and the clock, timers, randomness and network. */
export interface AgentContext extends AgentEnvironment, NodeContext {
  readonly init: AgentInit
}

/** The part of the context that holds no secrets and no configuration. */
export type SystemPorts = Pick<NodeContext, 'clock' | 'timers' | 'random' | 'logger'>

/**
 * Unlocks the node's keys and creates its logger.
 * @throws AskeeError `keys/*`, `store/*`, `agent/*` as `openSecrets`
 */
export async function openAgentContext(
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
