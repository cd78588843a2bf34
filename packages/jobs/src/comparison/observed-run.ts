/**
 * Finds out what a compiled program's task looks for. A report takes fuel, which is part of a result, so volunteers run the program
 * without one. Tasks are deterministic, so a run in the local sandbox with an adapter that reports does what theirs do.
 */
import type { Fuel } from '@askee/core'
import { MIB } from '@askee/core/units'
import type { ExecutionLimits } from '@askee/sandbox'
import type { PreparedTask } from '@askee/wasi'
import type { JobDefinition } from '../planning/combinations.ts'
import { createInputEncoder } from '../planning/invocation.ts'
import { createLargeInputFinder } from '../planning/large-input.ts'
import type { PlannedJob } from '../planning/plan.ts'
import { LARGE_MODULE_THRESHOLD_BYTES } from '../program/converted.ts'
import { instrumentForThisMachine, prepareModule } from '../program/prepare.ts'
import { decodeOutcome } from '../results/outputs.ts'
import type { Observation } from '../results/reports.ts'
import { executeOnce } from '../run/executor.ts'

/** Programs open most files at their start, so a short run finds those. */
const SHORT_RUN_FUEL = 2n ** 33n
/** The limit if the user has asked for a comparison, and so is willing to wait. */
const LONG_RUN_FUEL = 2n ** 37n
/** The limit for a task's input, and for its output. */
const MAX_DATA_BYTES = 64 * MIB

export interface ObservedProgram {
  readonly task: PreparedTask
  readonly limits: ExecutionLimits
}

/** Runs these tasks, or their beginning, and yields what each did. It skips large programs and large inputs. */
export async function* observeTasks(
  { source, shared, invocation, options }: PlannedJob,
  { task: prepared, limits: given }: ObservedProgram,
  tasks: readonly JobDefinition[],
  signal: AbortSignal,
): AsyncGenerator<readonly [JobDefinition, Observation]> {
  if (prepared.kind !== 'program' || source.module.byteLength >= LARGE_MODULE_THRESHOLD_BYTES) return
  if (!prepared.mayHaveFindings) return yield* tasks.map((task) => [task, { created: [] }] as const)
  // The job itself emits the module's warnings.
  const ignore = (): void => {}
  const { memoryBytes } = given
  const form = { input: 'described', stack: 'deep', isObserved: true, memoryBytes } as const
  const linked = await prepareModule(source.path, source.module, form, ignore)
  const metering = { maxMemoryBytes: memoryBytes, checkpoints: false }
  const { bytes: module } = await instrumentForThisMachine(linked.module, metering, ignore)
  const fuel = options.compareWith === undefined ? SHORT_RUN_FUEL : LONG_RUN_FUEL
  const limits = { ...given, fuel: fuel as Fuel, outputBytes: MAX_DATA_BYTES }
  const encode = await createInputEncoder('program', invocation)
  const findLarge = await createLargeInputFinder('program', invocation)
  for (const task of tasks.filter((one) => (findLarge(one)?.length ?? 0) <= MAX_DATA_BYTES)) {
    signal.throwIfAborted()
    const input = encode(task, task.input.read())
    const outcome = await executeOnce({ module, input, limits, ...(shared && { shared }) }, signal)
    if (outcome.kind !== 'completed') return
    const { output, trap } = await decodeOutcome('program', outcome.result)
    yield [
      task,
      { report: output.report, created: output.files.map(({ path }) => path), isPartial: trap !== null },
    ]
  }
}
