import { createLogger, type Mesh } from '@askee/core'
import {
  type AgentPaths,
  type Closable,
  clockReadingsSchema,
  createGuardedClock,
  type NodeContext,
  openSecrets,
  openStateFile,
} from '@askee/data-directory'
import type { Identity } from '@askee/keys'
import type { LeaderLease } from '@askee/recovery/node'
import type { Executor } from '@askee/sandbox'
import type { Database } from '@askee/store'
import type { DirectRoutes } from '../http/direct-transport.ts'
import type { AgentEnvironment } from './environment.ts'
import type { AgentInit } from './init.ts'

/** The configuration, the keys, and the clock, timers, randomness and network. */
export interface AgentContext extends AgentEnvironment, NodeContext {
  readonly init: AgentInit
}

/** What every feature receives. */
export interface FeatureContext extends AgentContext {
  /** This node's identity. It signs only while this machine holds `leaderLease`. */
  readonly identity: Identity
  readonly leaderLease: LeaderLease
  readonly decorators: FaultInjectionWrappers
  /** Has the handlers of all features, once those have been created. */
  readonly directRoutes: DirectRoutes
  requestStop(request: StopRequest): void
}

/** What the agent is asked to do: stop, or restart. */
export type StopRequest = 'stop' | 'restart'

/** Wrappers through which a simulation injects faults into an agent. Normal agents use none. */
export interface FaultInjectionWrappers {
  executor?(executor: Executor): Executor
  workerMesh?(mesh: Mesh): Mesh
  /** Receives the audit log's unlocked database, as an intruder with this machine's keys would have it. */
  auditDatabase?(database: Database): void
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
  const context = { ...environment, init, paths, secrets, logger, opened }
  const clock = createGuardedClock({ ...context, file: openStateFile(context, 'clock', clockReadingsSchema) })
  opened.push(clock)
  return { ...context, clock }
}

/** Closes everything in reverse order, even if some parts fail, and then throws the first error. */
export async function closeAll(opened: Closable[]): Promise<void> {
  const errors: unknown[] = []
  for (const part of opened.splice(0).reverse()) {
    try {
      await part.close()
    } catch (error) {
      errors.push(error)
    }
  }
  if (errors.length > 0) throw errors[0]
}
