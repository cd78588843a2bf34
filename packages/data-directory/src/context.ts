import type { Clock, Logger, Random, Timers } from '@askee/core'
import type { AgentPaths } from './paths.ts'
import type { UnlockedNodeKeys } from './secrets.ts'

/** A resource that is closed when the agent stops or fails to start. */
export interface Closable {
  close(): unknown
}

/** What every service of a node needs: the unlocked data directory, clock, timers, randomness and logger. */
export interface NodeContext {
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly logger: Logger
  readonly paths: AgentPaths
  readonly secrets: UnlockedNodeKeys
  /** The resources to close, in the order in which they were opened. */
  readonly opened: Closable[]
}
