import { errorText, type Logger, type Milliseconds, type NodeId, type Timers } from '@askee/core'
import type { RunningTaskHandle, TaskResourceUsage } from '@askee/sandbox'
import type { Ledger } from '../ledger.ts'
import { CPU_TIME_COUNT_PERIOD } from '../timing.ts'

/** Tracks the CPU time of tasks per requester, whatever their outcome. */
export class CpuTimeTracker {
  readonly #timers: Timers
  readonly #logger: Logger
  #saved: ReadonlyMap<NodeId, Milliseconds> = new Map()
  readonly #unsaved = new Map<NodeId, Milliseconds>()
  #stopSaving = (): void => {}

  constructor({ timers, logger }: { readonly timers: Timers; readonly logger: Logger }) {
    this.#timers = timers
    this.#logger = logger
  }

  /** Loads the totals from the ledger, and saves to it periodically until `stop`. */
  persistTo(ledger: Ledger): void {
    this.#saved = ledger.worked()
    const save = (): void => {
      if (this.#unsaved.size === 0) return
      try {
        ledger.addWorked(this.#unsaved)
        this.#saved = this.sums()
        this.#unsaved.clear()
      } catch (error) {
        // The time stays in memory and is saved with the next write.
        this.#logger.warn({ error: errorText(error) }, 'processor time could not be recorded')
      }
    }
    const cancel = this.#timers.every(CPU_TIME_COUNT_PERIOD, save)
    this.#stopSaving = () => {
      this.#stopSaving = () => {}
      cancel()
      save()
    }
  }

  /** Saves the remaining time and stops the periodic saves. */
  stop(): void {
    this.#stopSaving()
  }

  sums(): Map<NodeId, Milliseconds> {
    const sums = new Map(this.#saved)
    for (const [requester, time] of this.#unsaved) sums.set(requester, (sums.get(requester) ?? 0) + time)
    return sums
  }

  /** Samples an execution while it runs. Call the returned function when it ends, to take the final sample. */
  count(requester: NodeId, execution: RunningTaskHandle): () => Promise<TaskResourceUsage> {
    let counted = 0
    const sample = async (): Promise<TaskResourceUsage> => {
      const usage = await execution.usage()
      const more = usage.cpuTime - counted
      if (more > 0) {
        counted = usage.cpuTime
        this.#unsaved.set(requester, (this.#unsaved.get(requester) ?? 0) + more)
      }
      return usage
    }
    const cancel = this.#timers.every(CPU_TIME_COUNT_PERIOD, () => void sample().catch(() => undefined))
    return () => {
      cancel()
      return sample()
    }
  }
}
