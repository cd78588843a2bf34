import type { CampaignView, ControlClient, SubmitRequest } from '@askee/client'
import type { Assurance, EnginePolicy } from '@askee/compute'
import type { TaskKind } from '@askee/consent'
import type { Fuel } from '@askee/core'
import type { ExecutionLimits, TaskResult } from '@askee/sandbox'
import { isTrapCode } from '@askee/wasm'
import { ALONG_BYTES, SMALL_BYTES } from '../commands/inputs.ts'
import type { Reference } from './reference.ts'
import type { EndedTask, JudgedTask } from './verdict.ts'

/** What is not decided by then is shown as undecided. On a slow or busy machine replicas wait long for one another. */
const ROUNDS_OF_WALL_TIME = 20
/** The same where more nodes are faulty than may be: some tasks are never decided then. */
const ROUNDS_BEYOND_BOUND = 4
/** The most that a campaign may take. */
const LONGEST_MS = 48 * 3_600_000

/** What the volunteers of the simulation agree to, and so what every campaign in it says. */
export const SIMULATION_PURPOSE = 'local simulation of Askee'

export interface RoundPlan {
  readonly kind: TaskKind
  readonly module: Uint8Array
  /** Decides instead of votes, where the plan asks for nothing else. */
  readonly checker: Uint8Array | null
  readonly limits: ExecutionLimits
  readonly f: number
  /** How many nodes misbehave. */
  readonly faulty: number
  readonly engines: EnginePolicy
  readonly assurance: Assurance
  /** How often each input is computed. */
  readonly rounds: number
}

export interface Round {
  readonly campaign: CampaignView
  readonly tasks: readonly EndedTask[]
  /** Of each input; may take longer than the campaign. */
  readonly references: Promise<readonly TaskResult[]>
}

/** Sends one campaign with every input as often as there are rounds, and runs each once here. Waits for the campaign. */
export async function runRound(
  client: ControlClient,
  reference: Reference,
  plan: RoundPlan,
  inputs: readonly Uint8Array[],
  onSubmitted: (id: string) => void,
  signal: AbortSignal,
): Promise<Round> {
  const module = await client.putBlock(plan.module)
  const isChecked = plan.checker !== null && plan.assurance === 'strict' && plan.engines === 'any'
  const check = isChecked ? await client.putBlock(plan.checker) : undefined
  const sent: SubmitRequest['inputs'][number][] = []
  for (const input of inputs) {
    const comesAlong = input.byteLength <= Math.min(SMALL_BYTES, ALONG_BYTES / (inputs.length * plan.rounds))
    sent.push(comesAlong ? { base64: Buffer.from(input).toString('base64') } : await client.putBlock(input))
  }
  const all = Array.from({ length: plan.rounds }, () => sent).flat()
  const wallTimes = plan.rounds * (plan.faulty > plan.f ? ROUNDS_BEYOND_BOUND : ROUNDS_OF_WALL_TIME)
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
    ...(check !== undefined && { check }),
    deadlineMs: Math.min(LONGEST_MS, wallTimes * plan.limits.wallTime),
    minReputation: 0,
  })
  onSubmitted(id)
  const references = reference.run(inputs)
  // Whoever judges the round hears of a failure.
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

/** Sets the tasks of a round beside their references. */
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
