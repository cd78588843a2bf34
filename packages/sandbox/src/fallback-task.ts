import type { ExecutionOutcome, RunningTaskHandle } from './executor.ts'
import { isCrash } from './native/warden-frames.ts'

/**
 * Runs a task a second time if its engine cannot compile the module, or crashes: V8 compiles while the task runs. The returned
 * handle controls whichever attempt is current, and a freeze, kill or checkpoint request carries over to the second.
 * @param retry starts the task on another engine. If it rejects or resolves to null, the first fault is the outcome.
 */
export function withCompilerFallback(
  first: RunningTaskHandle,
  retry: () => Promise<RunningTaskHandle | null>,
): RunningTaskHandle {
  let current = Promise.resolve(first)
  let isFrozen = false
  let isKilled = false
  let wantsCheckpoint = false

  async function startSecond(): Promise<RunningTaskHandle> {
    const second = await retry().catch(() => null)
    if (second === null) return first
    if (isFrozen) await second.freeze()
    if (wantsCheckpoint) await second.checkpoint()
    return second
  }

  async function finish(outcome: ExecutionOutcome): Promise<ExecutionOutcome> {
    if (isKilled || outcome.kind !== 'fault') return outcome
    if (outcome.code !== 'fault/module' && !isCrash(outcome)) return outcome
    current = startSecond()
    return (await current).outcome
  }

  return {
    outcome: first.outcome.then(finish),
    async freeze() {
      isFrozen = true
      await (await current).freeze()
    },
    async thaw() {
      isFrozen = false
      await (await current).thaw()
    },
    async kill(reason) {
      isKilled = true
      await (await current).kill(reason)
    },
    async checkpoint() {
      await (await current).checkpoint()
      wantsCheckpoint = true
    },
    async usage() {
      const task = await current
      const usage = await task.usage()
      return task === first ? usage : { ...usage, cpuTime: usage.cpuTime + (await first.usage()).cpuTime }
    },
  }
}
