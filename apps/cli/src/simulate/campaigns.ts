import type { CampaignView, ControlClient } from '@askee/client'
import type { AssuranceMode, EnginePolicy } from '@askee/compute'
import type { TaskKind } from '@askee/consent'
import type { Fuel } from '@askee/core'
import type { ExecutionLimits, TaskResult } from '@askee/sandbox'
import { isTrapCode } from '@askee/wasm'
import { inputFromBytes } from '../commands/inputs.ts'
import type { RefereeOptions } from '../commands/options.ts'
import { sendCampaign } from '../commands/send-campaign.ts'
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

export interface SimulationRoundPlan extends RefereeOptions {
  readonly kind: TaskKind
  readonly module: Uint8Array
  /** A checker module that replaces voting. It is not used with adaptive assurance, or if two different engines must agree. */
  readonly checker: Uint8Array | null
  readonly limits: ExecutionLimits
  readonly f: number
  /** Number of faulty nodes in the simulation. */
  readonly faulty: number
  readonly engines: EnginePolicy
  readonly assurance: AssuranceMode
  /** How many times each input is submitted. */
  readonly rounds: number
}

export interface SimulationRound {
  readonly campaign: CampaignView
  readonly tasks: readonly EndedTask[]
  /** The expected result of each input, computed locally. The promise may resolve after the campaign has ended. */
  readonly references: Promise<readonly TaskResult[]>
}

/**
 * Submits one campaign with each input repeated `rounds` times, starts computing the expected results locally, and waits for
 * the campaign to end.
 */
export async function runRound(
  client: ControlClient,
  reference: ExpectedResultSource,
  plan: SimulationRoundPlan,
  inputs: readonly Uint8Array[],
  onSubmitted: (id: string) => void,
  signal: AbortSignal,
): Promise<SimulationRound> {
  const { module, kind, limits, f, engines, assurance, referee, rounds } = plan
  const factor = plan.faulty > f && referee === false ? DEADLINE_FACTOR_BEYOND_BOUND : DEADLINE_FACTOR
  const deadlineMinutes = Math.min(
    MAX_DEADLINE_MINUTES,
    Math.ceil((rounds * factor * limits.wallTime) / 60_000),
  )
  const draft = {
    task: { module },
    checker: assurance !== 'adaptive' && engines === 'any' ? (plan.checker ?? undefined) : undefined,
    work: { purpose: SIMULATION_PURPOSE, kind },
    limits,
    areCeilings: false,
    options: { ...plan, provisional: DEFAULT_PROVISIONAL, minReputation: 0, deadlineMinutes },
  }
  const id = await sendCampaign(client, draft, Array(rounds).fill(inputs.map(inputFromBytes)).flat())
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

/** Pairs each task of a round with its expected result, which was computed locally. */
export async function pairWithExpectedResults({
  tasks,
  references,
}: SimulationRound): Promise<TaskWithExpectedResult[]> {
  const expected = await references
  return tasks.map((task, i) => {
    const reference = expected[i % expected.length]
    if (reference === undefined) throw new RangeError(`the campaign has a task ${i} that was not asked for`)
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
