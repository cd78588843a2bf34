import type { CampaignView, ControlClient } from '@askee/client'
import type { TaskKind } from '@askee/consent'
import type { Fuel } from '@askee/core'
import { inputFromBytes, sendCampaign } from '@askee/jobs'
import type { ExecutionLimits, TaskResult } from '@askee/sandbox'
import { isTrapCode } from '@askee/wasm'
import { createTerminalContext } from '../commands/jobs/job-events.ts'
import type { SimulationOptions } from './options.ts'
import type { ExpectedResultSource } from './reference.ts'
import type { EndedTask, TaskWithExpectedResult } from './verdict.ts'

/** A campaign's deadline, as a multiple of one task's time limit. It is generous because replicas queue on a busy machine. */
const DEADLINE_FACTOR = 20
/**
 * Replaces `DEADLINE_FACTOR` if more than f nodes are faulty and the referee is off. Some tasks are then never decided, so a
 * long deadline would only waste time.
 */
const DEADLINE_FACTOR_BEYOND_BOUND = 4
const MAX_DEADLINE_MINUTES = 48 * 60
/** The default of `--provisional`. */
const DEFAULT_PROVISIONAL = 1000

/** The purpose that simulated volunteers consent to, and that every simulated campaign states. */
export const SIMULATION_PURPOSE = 'local simulation of Askee'

/** A built-in workload or a user's module to compute. */
export interface Job {
  readonly name: string
  /** The expected answer; null for a user's module. */
  readonly expected: string | null
  readonly reference: ExpectedResultSource
  /** Calls `round` for each batch of inputs, and returns the final answer; null for a user's module. */
  run(round: (inputs: readonly Uint8Array[]) => Promise<readonly Uint8Array[]>): Promise<string | null>
  readonly module: Uint8Array
  /** A checker module that replaces voting. It is not used with adaptive assurance, or if two different engines must agree. */
  readonly checker?: Uint8Array | undefined
  readonly limits: ExecutionLimits
  readonly kind: TaskKind
}

export interface SimulationRound {
  readonly campaign: CampaignView
  readonly tasks: readonly EndedTask[]
  /** The expected result of each input, computed locally. The promise may resolve after the campaign has ended. */
  readonly references: Promise<readonly TaskResult[]>
}

/** Submits a campaign with each input `rounds` times, starts computing the expected results, and waits for the campaign. */
export async function runRound(
  client: ControlClient,
  { module, checker, kind, limits, reference }: Job,
  options: SimulationOptions,
  inputs: readonly Uint8Array[],
  onSubmitted: (id: string) => void,
  signal: AbortSignal,
): Promise<SimulationRound> {
  const { f, faulty, engines, assurance, referee, rounds } = options
  const factor = faulty > f && referee === false ? DEADLINE_FACTOR_BEYOND_BOUND : DEADLINE_FACTOR
  const minutes = Math.ceil((rounds * factor * limits.wallTime) / 60_000)
  const deadlineMinutes = Math.min(MAX_DEADLINE_MINUTES, minutes)
  const draft = {
    task: { module },
    checker: assurance !== 'adaptive' && engines === 'any' ? checker : undefined,
    work: { purpose: SIMULATION_PURPOSE, kind },
    limits,
    areCeilings: false,
    options: { ...options, provisional: DEFAULT_PROVISIONAL, minReputation: 0, deadlineMinutes },
  }
  const { emit } = createTerminalContext()
  const id = await sendCampaign(client, draft, Array(rounds).fill(inputs.map(inputFromBytes)).flat(), emit)
  onSubmitted(id)
  const references = reference.run(inputs)
  // A failure is reported by `pairWithExpectedResults`.
  references.catch(() => undefined)
  const campaign = await client.wait(id, signal)
  const tasks = campaign.tasks.map((task) => ({
    accepted: task.state === 'accepted',
    result: task.result === null ? null : taskResult(task.result),
    replicas: task.replicas,
    engines: task.engines,
  }))
  return { campaign, tasks, references }
}

export async function pairWithExpectedResults(round: SimulationRound): Promise<TaskWithExpectedResult[]> {
  const expected = await round.references
  return round.tasks.map((task, i) => {
    const reference = expected[i % expected.length]
    if (reference === undefined) throw new RangeError(`the job has a task ${i} that was not asked for`)
    return { ...task, reference }
  })
}

function taskResult(result: { output: string; trap: string | null; fuel: string }): TaskResult {
  return {
    output: new Uint8Array(Buffer.from(result.output, 'base64')),
    trap: isTrapCode(result.trap) ? result.trap : null,
    fuel: BigInt(result.fuel) as Fuel,
  }
}
