import type { Fuel } from '@askee/core'

/** Kinds of work that a consent can allow; the same strings as in a consent token. */
export type WorkloadKind = 'ml-training' | 'data-processing' | 'scientific-compute'

/**
 * The size of a workload's campaign.
 * - `small`: at most 4 tasks per round, of a few milliseconds each, for tests
 * - `default`: at most 16 tasks per round, below 150 ms each, for a demonstration on one machine
 * - `full`: the large known answers, which take minutes of CPU
 */
export type WorkloadSize = 'small' | 'default' | 'full'

/** Per-task resource limits for a campaign, sufficient at every workload size. */
export interface WorkloadResourceLimits {
  /** The fuel limit per task. It is over twice the fuel that any task of the workload uses with version 1 of the cost table. */
  readonly fuel: Fuel
  /** The maximum memory that the module declares. */
  readonly memoryBytes: number
  readonly outputBytes: number
}

/**
 * A campaign of one or more rounds. Each round yields one input per task, `next` takes that round's outputs in the same
 * order, and the return value is the answer. A plan is deterministic: it uses no clock, randomness or I/O. It throws
 * AskeeError `workloads/bad-output` for outputs that a correct task cannot produce.
 */
export type WorkloadPlan = Generator<readonly Uint8Array[], string, readonly Uint8Array[]>

export interface Workload {
  readonly name: string
  readonly kind: WorkloadKind
  /** A plain-language description for volunteers. */
  readonly purpose: string
  /** The name to pass to `loadModule`. */
  readonly moduleName: string
  /** The module that verifies an answer, if verifying is cheaper than computing. */
  readonly checkerName?: string
  readonly resources: WorkloadResourceLimits
  plan(size: WorkloadSize): WorkloadPlan
  /** The right answer, known from the literature, another program or an independent implementation. */
  expected(size: WorkloadSize): string
}

/** The maximum memory of every bundled module: 64 pages of 64 KiB. */
export const MODULE_MEMORY_BYTES = 64 * 65_536

interface WorkloadDefinition<Size> extends Pick<Workload, 'name' | 'kind' | 'purpose' | 'checkerName'> {
  readonly limits: { readonly fuel: bigint; readonly outputBytes: number }
  /** The parameters of each size, with its right answer. */
  readonly sizes: Readonly<Record<WorkloadSize, Size & { readonly answer: string }>>
  plan(size: Size): WorkloadPlan
}

/** Defines a bundled workload, whose module has the same name. */
export function defineWorkload<Size>({ limits, sizes, plan, ...about }: WorkloadDefinition<Size>): Workload {
  return {
    ...about,
    moduleName: about.name,
    resources: {
      fuel: limits.fuel as Fuel,
      memoryBytes: MODULE_MEMORY_BYTES,
      outputBytes: limits.outputBytes,
    },
    plan: (size) => plan(sizes[size]),
    expected: (size) => sizes[size].answer,
  }
}

/**
 * Runs a plan to completion. `runRound` receives each round's inputs and resolves to their outputs in the same order.
 * @throws whatever `runRound` rejects with; AskeeError `workloads/bad-output`
 */
export async function runWorkloadPlan(
  plan: WorkloadPlan,
  runRound: (inputs: readonly Uint8Array[], round: number) => Promise<readonly Uint8Array[]>,
): Promise<string> {
  let turn = plan.next()
  for (let round = 1; !turn.done; round++) turn = plan.next(await runRound(turn.value, round))
  return turn.value
}
