import type { Fuel } from '@askee/core'
import type { ExecutionLimits, ExecutionOutcome, ExecutionRequest, Executor } from '../executor.ts'

export const DEFAULT_TEST_LIMITS: ExecutionLimits = {
  fuel: 1_000_000_000_000n as Fuel,
  memoryBytes: 4 * 65_536,
  outputBytes: 2048,
  wallTime: 60_000,
}

export interface RequestOverrides extends Partial<Omit<ExecutionRequest, 'module' | 'limits'>> {
  readonly limits?: Partial<ExecutionLimits>
}

/** Builds a request for `module` with small limits and no input, overridden by `changes`. */
export function buildExecutionRequest(module: Uint8Array, changes: RequestOverrides = {}): ExecutionRequest {
  return {
    input: new Uint8Array(0),
    ...changes,
    module,
    limits: { ...DEFAULT_TEST_LIMITS, ...changes.limits },
  }
}

export async function executeToOutcome(
  executor: Executor,
  module: Uint8Array,
  changes: RequestOverrides = {},
): Promise<ExecutionOutcome> {
  const execution = await executor.execute(buildExecutionRequest(module, changes))
  return execution.outcome
}

/** Formats an outcome for comparison: hex output, trap and fuel for a result, otherwise its kind and code. */
export function formatOutcome(outcome: ExecutionOutcome): string {
  if (outcome.kind === 'completed') {
    const { output, trap, fuel } = outcome.result
    return `${Buffer.from(output).toString('hex')} ${trap} ${fuel}`
  }
  return outcome.kind === 'fault' ? outcome.code : outcome.kind
}
