import { AskeeError, digestOf, type Fuel, fromBase64 } from '@askee/core'
import type { ExecutionLimits, Executor } from '@askee/sandbox'

/** An instrumented module, and what Node computes from it. */
export interface KnownAnswers {
  readonly name: string
  /** In base64. */
  readonly module: string
  /** The summary of the result for each input. The input is one byte: the index in this list. */
  readonly answers: readonly string[]
  /** Whether the module traps in ways that an engine may leave unclear. That is a fault, and so never a vote. */
  readonly mayFault: boolean
}

export const SELF_TEST_LIMITS: ExecutionLimits = {
  fuel: 10_000_000n as Fuel,
  memoryBytes: 1024 * 1024,
  outputBytes: 65_536,
  wallTime: 60_000,
}

export function summarizeResult(result: { output: Uint8Array; trap: string | null; fuel: bigint }): string {
  return `${digestOf(result.output).slice(0, 16)} ${result.trap} ${result.fuel}`
}

/**
 * Checks that this browser computes what agents compute. Otherwise its visitor would be accused of lying.
 * @throws AskeeError `tab/engine`, or `fault/*` if the test could not run
 */
export async function assertEngineAgrees(
  executor: Pick<Executor, 'execute'>,
  cases: readonly KnownAnswers[],
): Promise<void> {
  const check = async ({ name, module, answers, mayFault }: KnownAnswers): Promise<void> => {
    const request = { module: fromBase64(module), limits: SELF_TEST_LIMITS, series: name }
    for (const [index, expected] of answers.entries()) {
      const execution = await executor.execute({ ...request, input: Uint8Array.of(index) })
      const outcome = await execution.outcome
      // The runner can be reused once its usage has been read.
      await execution.usage()
      if (mayFault && outcome.kind === 'fault' && outcome.code === 'fault/engine') continue
      // A lack of time or memory proves nothing about the engine, and a refusal erases the visitor's work.
      if (outcome.kind === 'fault' && !['fault/engine', 'fault/module'].includes(outcome.code))
        throw new AskeeError(outcome.code, outcome.message)
      const received =
        outcome.kind === 'completed' ? summarizeResult(outcome.result) : JSON.stringify(outcome)
      if (received !== expected)
        throw new AskeeError('tab/engine', `${name}: expected ${expected}, received ${received}`)
    }
  }
  await Promise.all(cases.map(check))
}
