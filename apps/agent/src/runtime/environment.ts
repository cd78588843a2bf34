import {
  type Clock,
  type Random,
  systemClock,
  systemRandom,
  systemTimers,
  type Timers,
  type Timestamp,
} from '@askee/core'
import type { ActivitySignalSampler } from '@askee/idle/profile'
import { createLibp2pMesh } from '@askee/network'

/** The user and the load of a simulated machine. */
export interface ScriptedActivity extends ActivitySignalSampler {
  onInput(listener: (at: Timestamp) => void): void
}

/** An agent's access to the outside: clock, timers, randomness and network. Tests and simulations supply their own. */
export interface AgentEnvironment {
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly createMesh: typeof createLibp2pMesh
  /** Replaces this machine's sensors, keyboard and mouse. The rules and the freezer act on it as usual. */
  readonly scriptedActivity?: ScriptedActivity
}

/** The real clock, timers, randomness and network. */
export const systemEnvironment: AgentEnvironment = {
  clock: systemClock,
  timers: systemTimers,
  random: systemRandom,
  createMesh: createLibp2pMesh,
}
