import type { ControlClient } from '@askee/client'
import type { ExecutorPolicy } from '@askee/sandbox'

/** A real agent in a child process. */
export interface FleetAgent {
  readonly name: string
  readonly node: string
  readonly client: ControlClient
  readonly directory: string
  readonly pid: number
}

interface AgentPlan {
  readonly name: string
  readonly faults: readonly never[]
  readonly seed: number
  readonly executor: ExecutorPolicy
  /** If set, the agent follows its owner's rules, and runs this many tasks at once. */
  readonly attended?: { readonly slots: number }
}

/** Agents that share a temporary folder and stop together. */
export interface Fleet {
  readonly agents: readonly FleetAgent[]
  launch(plan: AgentPlan): Promise<FleetAgent>
  launchAll(plans: readonly AgentPlan[]): Promise<FleetAgent[]>
  stop(): Promise<void>
}

/** The port through which scenarios start real agents. The command line implements it. */
export interface FleetLauncher {
  /** The purpose named in the invitations of `invite`. */
  readonly purpose: string
  /** The script that runs `foreground/main.ts`. */
  readonly foreground: string
  createFleet(): Promise<Fleet>
  /** Lets the workers accept a new invitation of the requester. */
  invite(requester: FleetAgent, workers: readonly FleetAgent[]): Promise<void>
  /** Resolves when the requester is connected to at least `peers` peers. */
  untilMet(requester: FleetAgent, peers: number, signal: AbortSignal): Promise<void>
  executorOf(workers: readonly FleetAgent[]): Promise<string>
  /** Whether a failure was caused by Ctrl-C. */
  isInterrupted(signal: AbortSignal): Promise<boolean>
  /** Shows a line of progress. */
  printNote(text: string): void
}
