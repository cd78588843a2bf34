import { type Clock, type Random, systemClock, systemRandom, systemTimers, type Timers } from '@askee/core'
import { createLibp2pMesh } from '@askee/network'

/** What the machine gives an agent: time, entropy and the network. A simulated machine gives its own. */
export interface AgentEnvironment {
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly createMesh: typeof createLibp2pMesh
}

/** The machine that this process runs on. */
export const systemEnvironment: AgentEnvironment = {
  clock: systemClock,
  timers: systemTimers,
  random: systemRandom,
  createMesh: createLibp2pMesh,
}
