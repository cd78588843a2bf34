import { type Clock, type Random, systemClock, systemRandom, systemTimers, type Timers } from '@askee/core'
import { createLibp2pMesh } from '@askee/network'

/** An agent's access to the outside: clock, timers, randomness and network. Tests and simulations supply their own. */
export interface AgentEnvironment {
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly createMesh: typeof createLibp2pMesh
}

/** The real clock, timers, randomness and network. */
export const systemEnvironment: AgentEnvironment = {
  clock: systemClock,
  timers: systemTimers,
  random: systemRandom,
  createMesh: createLibp2pMesh,
}
