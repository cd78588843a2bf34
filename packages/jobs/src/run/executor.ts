import { silentLogger, systemClock, systemTimers } from '@askee/core'
import type { ExecutionOutcome, ExecutionRequest, Executor, ExecutorPolicy } from '@askee/sandbox'

export const SYSTEM_COMPONENTS = { clock: systemClock, timers: systemTimers, logger: silentLogger }

/** Starts an executor of normal priority without an agent, passes it to `use`, and stops it when `use` has finished. */
export async function withExecutor<T>(
  policy: ExecutorPolicy,
  use: (executor: Executor) => Promise<T>,
): Promise<T> {
  const { chooseExecutor } = await import('@askee/sandbox')
  // V8 starts at once. wasmtime compiles the whole program first, and there is no cache for that here.
  const executor = chooseExecutor(SYSTEM_COMPONENTS, {
    policy: policy === 'best' ? 'v8' : policy,
    priority: 'normal',
  })
  await executor.start()
  try {
    return await use(executor)
  } finally {
    await executor.stop()
  }
}

/** Runs one task in a sandbox of its own. Aborting `signal` kills it. */
export function executeOnce(
  request: ExecutionRequest,
  signal: AbortSignal | undefined,
): Promise<ExecutionOutcome> {
  return withExecutor('best', async (executor) => {
    const execution = await executor.execute(request)
    const kill = (): void => void execution.kill('cancelled').catch(() => undefined)
    if (signal?.aborted) kill()
    signal?.addEventListener('abort', kill)
    return execution.outcome.finally(() => signal?.removeEventListener('abort', kill))
  })
}
