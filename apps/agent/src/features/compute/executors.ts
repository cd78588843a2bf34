import { createFreezer, type Freezer } from '@askee/freezer'
import { chooseExecutor, type Executor } from '@askee/sandbox'
import type { AgentContext } from '../../runtime/context.ts'

/** The sandboxes in which this node runs tasks. */
export interface NodeExecutors {
  /** Runs the tasks of other requesters. */
  readonly executor: Executor
  /** Runs the checks that this node makes of its own campaigns' results. Unlike `executor`, it is not frozen on user input. */
  readonly checkExecutor: Executor
  /** Freezes tasks on user input. Null on an unattended machine. */
  readonly freezer: Freezer | null
}

export function createExecutors(
  { init, paths, secrets, clock, timers, logger }: AgentContext,
  decorators: { executor?(executor: Executor): Executor },
): NodeExecutors {
  const freezer = init.signals === 'watch' ? createFreezer({ timers, logger }) : null
  const executor = chooseExecutor(
    { clock, timers, logger, ...(freezer && { freezer }) },
    { policy: init.executor, cache: { directory: paths.compiled, key: secrets.compiledKey } },
  )
  return {
    executor: decorators.executor?.(executor) ?? executor,
    checkExecutor: chooseExecutor({ clock, timers, logger }, { policy: init.executor }),
    freezer,
  }
}
