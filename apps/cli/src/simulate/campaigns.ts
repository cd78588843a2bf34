import type { CampaignView, ControlClient, SubmitRequest } from '@askee/client'
import type { Assurance, EnginePolicy } from '@askee/compute'
import type { TaskKind } from '@askee/consent'
import type { Fuel } from '@askee/core'
import type { ExecutionLimits, TaskResult } from '@askee/sandbox'
import { isTrapCode } from '@askee/wasm'
import { ALONG_BYTES, SMALL_BYTES } from '../commands/inputs.ts'
import type { RefereeOptions } from '../commands/options.ts'
import type { Reference } from './reference.ts'
import type { EndedTask, JudgedTask } from './verdict.ts'

/** The campaign deadline, in task time limits per round. It is generous because replicas queue on a busy machine. */
const ROUNDS_OF_WALL_TIME = 20
/** A shorter deadline when more than f nodes are faulty and there is no referee, because some tasks are then never decided. */
const ROUNDS_BEYOND_BOUND = 4
/** Maximum duration of a campaign. */
const LONGEST_MS = 48 * 3_600_000

/** The purpose that simulated volunteers consent to, and that every simulated campaign states. */
export const SIMULATION_PURPOSE = 'local simulation of Askee'

export interface RoundPlan extends RefereeOptions {
  readonly kind: TaskKind
  readonly module: Uint8Array
  /** A checker module that replaces voting, if the plan is not adaptive and allows any engine. */
  readonly checker: Uint8Array | null
  readonly limits: ExecutionLimits
  readonly f: number
  /** Number of faulty nodes. */
  readonly faulty: number
  readonly engines: EnginePolicy
  readonly assurance: Assurance
  /** How often each input is computed. */
  readonly rounds: number
}

export interface Round {
  readonly campaign: CampaignView
  readonly tasks: readonly EndedTask[]
  /** The reference result of each input. They may finish after the campaign. */
  readonly references: Promise<readonly TaskResult[]>
}

/**
 * Submits one campaign with each input repeated `rounds` times, starts the reference runs, and waits for the campaign.
 */
export async function runRound(
  client: ControlClient,
  reference: Reference,
  plan: RoundPlan,
  inputs: readonly Uint8Array[],
  onSubmitted: (id: string) => void,
  signal: AbortSignal,
): Promise<Round> {
  const module = await client.putBlock(plan.module)
  const isChecked = plan.checker !== null && plan.assurance !== 'adaptive' && plan.engines === 'any'
  const check = isChecked ? await client.putBlock(plan.checker) : undefined
  const sent: SubmitRequest['inputs'][number][] = []
  for (const input of inputs) {
    const comesAlong = input.byteLength <= Math.min(SMALL_BYTES, ALONG_BYTES / (inputs.length * plan.rounds))
    sent.push(comesAlong ? { base64: Buffer.from(input).toString('base64') } : await client.putBlock(input))
  }
  const all = Array.from({ length: plan.rounds }, () => sent).flat()
  const wallTimes =
    plan.rounds * (plan.faulty > plan.f && plan.referee === false ? ROUNDS_BEYOND_BOUND : ROUNDS_OF_WALL_TIME)
  const { id } = await client.submit({
    purpose: SIMULATION_PURPOSE,
    kind: plan.kind,
    module,
    inputs: all,
    resources: {
      fuel: plan.limits.fuel.toString(),
      memoryBytes: plan.limits.memoryBytes,
      outputBytes: plan.limits.outputBytes,
      wallTimeMs: plan.limits.wallTime,
    },
    f: plan.f,
    engines: plan.engines,
    assurance: plan.assurance,
    referee: plan.referee,
    refereeBudget: plan.refereeBudget,
    ...(check !== undefined && { check }),
    deadlineMs: Math.min(LONGEST_MS, wallTimes * plan.limits.wallTime),
    minReputation: 0,
  })
  onSubmitted(id)
  const references = reference.run(inputs)
  // A failure is reported by `judgeRound`.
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

/** Pairs each task of a round with its reference result. */
export async function judgeRound({ tasks, references }: Round): Promise<JudgedTask[]> {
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
